"""Takes out of both outputs what is known to differ. docs/collector.md lists the same differences."""
import re

SCHEMAS = ["resource/schemaUrl", "scope/schemaUrl"]
LEFT_OUT = {
    # The Collector loses the URLs of schemas.
    "groupbyattrs": SCHEMAS,
    "tail_sampling": SCHEMAS,
    # Each run has its own time and instance.
    "signal_to_metrics": [*SCHEMAS, "point/timeUnixNano", "resource/attributes/signal_to_metrics.service.instance.id"],
    # The Collector repeats those of the stream's first point for ever.
    "deltatocumulative": ["point/exemplars", "point/flags"],
}


def comparable(case, records):
    for record in records:
        for path in LEFT_OUT.get(case.type, []):
            *parents, last = path.split("/")
            holder = record
            for key in parents:
                holder = holder.get(key, {})
            holder.pop(last, None)
        # Empty labels and empty buckets mean nothing.
        if "labels" in record:
            record["labels"] = {name: value for name, value in record["labels"].items() if value}
        for side in ("positive", "negative"):
            buckets = record.get("point", {}).pop(side, {})
            for index, count in enumerate(buckets.get("bucketCounts", []), buckets.get("offset", 0)):
                if count:
                    record["point"][f"{side} {index}"] = count
    return records


def own_counters(page):
    """Returns the counts of items at receivers and processors, which are final once a request has its answer."""
    lines = re.findall(r"(?m)^(otelcol_(?:receiver_\w+|processor_\w+ing_items)){(.*)} (\S+)$", page)
    assert lines, page
    return [{"name": name, "labels": labels, "value": float(value)} for name, labels, value in lines if float(value)]
