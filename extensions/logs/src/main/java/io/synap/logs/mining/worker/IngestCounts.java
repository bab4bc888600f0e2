package io.synap.logs.mining.worker;

import io.synap.logs.store.IngestProblem;
import java.util.Map;
import java.util.TreeMap;

/** The counts of a batch, a source or a project. Confined to one thread at a time. */
final class IngestCounts {
    long lines;
    long entries;
    long bytes;
    long untimedEntries;
    final Map<String, Long> problems = new TreeMap<>();
    final Map<String, Long> formats = new TreeMap<>();

    IngestCounts() {}

    IngestCounts(long lines, long entries, long bytes, Map<String, Long> problems, Map<String, Long> formats) {
        this.lines = lines;
        this.entries = entries;
        this.bytes = bytes;
        this.problems.putAll(problems);
        this.formats.putAll(formats);
    }

    void count(IngestProblem problem, long count) {
        problems.merge(problem.text(), count, Long::sum);
    }

    IngestCounts add(IngestCounts other) {
        lines += other.lines;
        entries += other.entries;
        bytes += other.bytes;
        untimedEntries += other.untimedEntries;
        other.problems.forEach((name, count) -> problems.merge(name, count, Long::sum));
        other.formats.forEach((name, count) -> formats.merge(name, count, Long::sum));
        return this;
    }
}
