package io.synap.replication.doctor;

import io.synap.protocol.HashSlots;
import io.synap.protocol.text.Plural;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.doctor.IntegrityFinding.Severity;
import io.synap.replication.history.ShardSequenceVector;
import java.util.List;
import java.util.stream.Stream;

/**
 * The problems found in a data directory, and what a repair would do. Immutable.
 *
 * @param lostFiles the history files that have a finding of {@link Severity#LOSS}
 */
public record IntegrityReport(List<IntegrityFinding> findings, RepairPlan plan, List<HistoryFileId> lostFiles) {
    /** Whether the server would refuse to start, or an older snapshot kept for recovery is damaged. */
    public boolean isDamaged() {
        return has(Severity.DAMAGE);
    }

    /** Whether a repair changes anything. */
    public boolean isRepairable() {
        return isDamaged() || has(Severity.STALE);
    }

    /** Returns whether sealed events are unreadable, even after a repair. */
    public boolean lacksHistory() {
        return has(Severity.LOSS);
    }

    /** Returns descriptions of the data that a backup lacks, apart from history files. */
    public List<String> gaps() {
        return findings.stream()
                .filter(finding -> finding.severity() == Severity.PARTIAL)
                .map(IntegrityFinding::text)
                .toList();
    }

    IntegrityReport withHistory(List<IntegrityFinding> additional, List<HistoryFileId> lost) {
        return new IntegrityReport(
                Stream.concat(findings.stream(), additional.stream()).toList(), plan, List.copyOf(lost));
    }

    private boolean has(Severity severity) {
        return findings.stream().anyMatch(finding -> finding.severity() == severity);
    }

    /** A description in several lines. */
    public String describe() {
        StringBuilder text = new StringBuilder();
        for (IntegrityFinding finding : findings) {
            text.append("%-8s%s\n".formatted(finding.severity(), finding.text()));
        }
        if (isDamaged()) {
            text.append(describePlan(plan));
        }
        if (has(Severity.STALE)) {
            text.append("A repair moves STALE files aside. The next start writes those that it needs from the log.\n");
        }
        if (lacksHistory()) {
            text.append("""
                A repair cannot restore a LOSS. The server starts, and reads of the lost events fail.
                A cluster member or a replica fetches the file. Otherwise copy the file of that name from a
                backup or another copy of the data, or trim the events.
                """);
        } else if (has(Severity.PARTIAL)) {
            text.append("A repair cannot complete a backup. 'restore --allow-incomplete' restores what it has.\n");
        } else if (!isRepairable()) {
            text.append("Nothing to repair.\n");
        }
        return text.toString();
    }

    private static String describePlan(RepairPlan plan) {
        if (plan.keepsNothing()) {
            return """
                A repair could keep no data: the server would start empty.
                Restore a backup instead. A repair moves all files aside and deletes nothing.
                """;
        }
        StringBuilder text = new StringBuilder("A repair would keep ");
        text.append(plan.base().map(info -> info.fileName() + " and ").orElse("the log from its beginning and "));
        text.append(
                plan.firstSegment() < 0
                        ? "no log"
                        : "the log up to segment %d, byte %d"
                                .formatted(plan.end().segment(), plan.end().offset()));
        text.append(": %s. It would lose %s%s.\n"
                .formatted(
                        Plural.of(plan.keptSequences().total(), "operation"),
                        Plural.of(plan.lost(), "known operation"),
                        perShard(plan.keptSequences(), plan.highestSequences())));
        if (!plan.isLogContiguous()) {
            text.append("An operation on several shards may be incomplete.\n");
        }
        return text.append("Files that are not kept are moved aside, not deleted.\n")
                .toString();
    }

    private static String perShard(ShardSequenceVector kept, ShardSequenceVector highestSequences) {
        StringBuilder text = new StringBuilder();
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            long lost = kept.countUntil(highestSequences, shard);
            if (lost > 0) {
                text.append("%s shard %d: %d".formatted(text.isEmpty() ? " (" : ",", shard, lost));
            }
        }
        return text.isEmpty() ? "" : text.append(')').toString();
    }
}
