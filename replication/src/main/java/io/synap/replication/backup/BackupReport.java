package io.synap.replication.backup;

import io.synap.protocol.text.Plural;
import io.synap.replication.doctor.RepairPlan;
import io.synap.replication.history.ShardSequenceVector;
import java.nio.file.Path;
import java.util.List;

/**
 * The result of a backup or a restore, after its files were read again.
 *
 * @param isComplete whether it has all data of its source; otherwise the warnings say what it lacks
 * @param scope the part of a cluster's data that was copied; empty for all of it
 */
public record BackupReport(
        Path target,
        RepairPlan content,
        int files,
        long bytes,
        List<String> warnings,
        boolean isComplete,
        String scope) {
    /** The prefix of a warning line. */
    public static final String WARNING = "warning: ";

    public ShardSequenceVector sequences() {
        return content.keptSequences();
    }

    /** Returns a report with a further restriction added to its scope. An empty string adds nothing. */
    public BackupReport withScope(String restriction) {
        String combined = scope.isEmpty() || restriction.isEmpty() ? scope + restriction : scope + "; " + restriction;
        return new BackupReport(target, content, files, bytes, warnings, isComplete, combined);
    }

    /** A description in one line. It says "verified" only if nothing is missing. */
    public String describe() {
        String result = !isComplete ? "INCOMPLETE" : scope.isEmpty() ? "verified" : "intact";
        return "%s: %s in %s, %d bytes, %s"
                .formatted(
                        target.toAbsolutePath().normalize(),
                        Plural.of(sequences().total(), "operation"),
                        Plural.of(files, "file"),
                        bytes,
                        scope.isEmpty() ? result : result + "; " + scope);
    }
}
