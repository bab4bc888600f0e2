package io.synap.replication.backup;

import io.synap.replication.history.ShardSequenceVector;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** The result of a backup or a restore, after verification. */
public record BackupReport(Path target, ShardSequenceVector sequences, int files, long bytes, List<String> warnings) {
    /** Begins the line of a warning. */
    public static final String WARNING = "warning: ";

    BackupReport with(List<String> found) {
        return new BackupReport(
                target,
                sequences,
                files,
                bytes,
                Stream.concat(warnings.stream(), found.stream()).toList());
    }

    /** A description in one line. */
    public String describe() {
        return "%s: %d operations in %d files, %d bytes, verified"
                .formatted(target.toAbsolutePath().normalize(), sequences.total(), files, bytes);
    }
}
