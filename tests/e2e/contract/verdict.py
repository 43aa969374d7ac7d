"""Runs one seed, and puts the result into words."""
import shutil
import tempfile
import time
from collections import Counter, defaultdict
from pathlib import Path

from .history import History
from .oracle import Breach, count_excuses, find_breaches
from .plan import Plan
from .run import Run

KINDS_PER_RULE, EXAMPLES = 4, 3


def try_seed(seed: int, plan: Plan, keeps_files: bool) -> tuple[bool, str, Counter[str]]:
    """Returns whether the seed passed, the text to print, and the excuses that it needed."""
    folder, begun = Path(tempfile.mkdtemp(prefix=f"alloy-contract-{seed}-")), time.monotonic()
    history = History(plan)
    try:
        Run(history, folder).carry_out()
        faults = _describe(find_breaches(history), history)
    except (AssertionError, OSError) as error:
        faults = [f"the program, {history.moment(time.monotonic())}: {error}"]
    except BaseException:
        shutil.rmtree(folder)
        raise
    lines = [f"seed {seed}: {'FAILED' if faults else 'passed'}, {len(history.sent)} items in "
             f"{time.monotonic() - begun:.0f} s: {', '.join(step.event for step in plan.steps)}"]
    if faults:
        lines += [f"event {n}: {step}" for n, step in enumerate(plan.steps, 1)] + faults
    if faults and keeps_files:
        (folder / "history.txt").write_text(_chronicle(history, begun))
        lines.append(f"kept in {folder}")
    else:
        shutil.rmtree(folder)
    return not faults, "\n    ".join(lines), count_excuses(history)


def _describe(breaches: list[Breach], history: History) -> list[str]:
    rules: dict[int, dict[str, set]] = defaultdict(lambda: defaultdict(set))
    for breach in breaches:
        rules[breach.rule][breach.what].add(breach.item)
    lines = []
    for rule, kinds in rules.items():
        for what, found in list(kinds.items())[:KINDS_PER_RULE]:
            items = sorted(filter(None, found), key=lambda item: (item.number, item.series))
            times = [history.sent[item].begun for item in items if item in history.sent]
            moments = dict.fromkeys(map(history.moment, (min(times), max(times)) if times else ()))
            examples = f": {len(items)}, as " + " ".join(map(str, items[:EXAMPLES]))
            lines.append(f"rule {rule}: {what}" + (examples if items else "")
                         + (f"; sent {' until '.join(moments)}" if moments else ""))
        if len(kinds) > KINDS_PER_RULE:
            lines.append(f"rule {rule}: and {len(kinds) - KINDS_PER_RULE} more like these")
    return lines


def _chronicle(history: History, begun: float) -> str:
    """All events and all requests to backends, by time."""
    entries = [(event.begun, f"event {n} begins: {event.step}")
               for n, event in enumerate(history.events, 1)]
    entries += [(event.done, f"event {n} is done") for n, event in enumerate(history.events, 1)]
    for request in history.requests:
        who = history.owners.get(request.login, "nobody")
        fate = "takes" if request.is_taken else "refuses"
        answer = f"answer after {request.answered - request.at:.3f} s"
        entries.append((request.at, f"{who} ({'/'.join(request.login)}) {fate}, {answer}: "
                                    + " ".join(map(str, request.items))))
    return "".join(f"{at - begun:7.3f} {text}\n" for at, text in sorted(entries))
