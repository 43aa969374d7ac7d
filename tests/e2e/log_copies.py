"""Decides which copies in log_torture_test.py were under way at a kill.

A kill can interrupt the request that is being sent, and the batch that each reader is passing on. The sink knows
which run of alloy has sent a request, and the timestamp of an entry tells which run has read it, and in which order."""
import bisect
import collections

READERS = 2
# While a reader passes on a batch, the other one may go on and fill further requests.
LAST_REQUESTS = 3


class Copies:

    def __init__(self, sink, writers):
        self.runs = sink.runs
        self.writers = {writer.index: writer for writer in writers}
        self.excused = collections.Counter()
        self.faults = []
        self.streams = collections.defaultdict(list)  # {(run, labels): [entry]}
        self.readings = collections.defaultdict(list)  # {(file, number): [entry]}
        self.filled = collections.defaultdict(dict)  # The keys are the requests that each run has filled, in order.
        for entry in sorted(sink.entries, key=lambda entry: entry.read_at):
            self.streams[self.run_of(entry), entry.labels].append(entry)
            self.readings[entry.file, entry.number].append(entry)
            self.filled[self.run_of(entry)][entry.request] = None
        self.next_reading = {first: second for entries in self.readings.values() for first, second in zip(entries, entries[1:])}
        self.judge_requests(sink.requests)
        self.judge_readings()

    def run_of(self, entry):
        return bisect.bisect([run.ended_at for run in self.runs], entry.read_at)

    def judge_requests(self, requests):
        """The last request that a killed run has begun may come again, before any other."""
        seen, last = set(), None
        for request in sorted(requests, key=lambda request: request.run):
            if request.content in seen:
                if last.run < request.run and self.runs[last.run].is_killed and \
                        request.content == last.content and last.body == self.runs[last.run].last_body:
                    self.excused["requests"] += 1
                else:
                    self.faults.append(f"run {request.run} has sent a request again at {request.time:.3f}")
            seen.add(request.content)
            last = request

    def judge_readings(self):
        lines = {entry for entry in self.next_reading if entry.number is not None}
        # Headers have no numbers, so only their count shows copies.
        headers = {file: len(self.readings[file, None]) - writer.headers for file, writer in self.writers.items()}
        interrupted = collections.Counter()
        batches = [(run, self.interrupted_batch(run, entries)) for (run, _), entries in self.streams.items()]
        for run, batch in sorted(batches, key=lambda each: -len(each[1])):
            batch = [entry for entry in batch if entry.number is not None or headers[entry.file] > 0]
            if batch and interrupted[run] < READERS:
                interrupted[run] += 1
                self.excused["batches"] += 1
                lines -= set(batch)
                headers[batch[0].file] -= batch[0].number is None
        for entry in sorted(lines):
            self.writers[entry.file].again.append((entry.number, self.run_of(entry), self.run_of(self.next_reading[entry])))
        self.faults += [f"file {file} has {len(writer.again)} lines again" for file, writer in self.writers.items() if writer.again]
        self.faults += [f"file {file} has {count} headers again" for file, count in headers.items() if count > 0]

    def interrupted_batch(self, run, entries):
        """Returns the last entries of a stream in a killed run, as far as they can be one batch and were read again."""
        if not self.runs[run].is_killed:
            return []
        batch, last = [], entries[-1]
        written_at = 0 if last.number is None else self.writers[last.file].written_at[last.number]
        for entry in reversed(entries):
            if entry.read_at < written_at or entry.request not in list(self.filled[run])[-LAST_REQUESTS:]:
                break
            copy = self.next_reading.get(entry)
            if copy is None or self.run_of(copy) == run:
                break
            if entry.number is None:
                return [entry, *batch]
            if self.is_overtaken(copy, last.number + 1):
                break
            batch.insert(0, entry)
        return batch

    def is_overtaken(self, copy, following):
        """Tells whether reading went on behind the batch before it came back for the copy."""
        return any(entry.read_at < copy.read_at for entry in self.readings[copy.file, following]) and \
            self.writers[copy.file].are_in_one_file(copy.number, following)
