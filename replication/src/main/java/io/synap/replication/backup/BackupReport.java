package io.synap.replication.backup;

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
    /** Begins the line of a warning. */
    public static final String WARNING = "warning: ";

    public ShardSequenceVector sequences() {
        return content.kept();
    }

    /** Restricts the scope further, unless the part is empty. */
    public BackupReport withScope(String part) {
        String both = scope.isEmpty() || part.isEmpty() ? scope + part : scope + "; " + part;
        return new BackupReport(target, content, files, bytes, warnings, isComplete, both);
    }

    /** A description in one line. It says "verified" only if nothing is missing. */
    public String describe() {
        String result = !isComplete ? "INCOMPLETE" : scope.isEmpty() ? "verified" : "intact";
        return "%s: %d operations in %d files, %d bytes, %s"
                .formatted(
                        target.toAbsolutePath().normalize(),
                        sequences().total(),
                        files,
                        bytes,
                        scope.isEmpty() ? result : result + "; " + scope);
    }
}
