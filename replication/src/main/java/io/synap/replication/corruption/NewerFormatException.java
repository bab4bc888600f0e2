package io.synap.replication.corruption;

import java.io.IOException;
import java.nio.file.Path;

/** A file has a format that only later versions support. This is not damage, and it must not be repaired. */
public final class NewerFormatException extends IOException {
    public NewerFormatException(Path file, long format, long supportedFormat) {
        super("%s was written by a later version of Synap: its format is %d, this version reads up to %d"
                .formatted(file, format, supportedFormat));
    }
}
