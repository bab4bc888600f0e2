package io.synap.replication;

import java.io.IOException;
import java.nio.file.Path;

/**
 * The data directory cannot be used in its current state. The message tells what is wrong, what data is affected, and
 * what to do. Nothing was changed.
 */
public final class UnusableDataDirectoryException extends IOException {
    private final boolean damage;

    private UnusableDataDirectoryException(String message, boolean damage) {
        super(message);
        this.damage = damage;
    }

    /** Whether stored data is damaged; otherwise the cause is outside the data. */
    public boolean isDamage() {
        return damage;
    }

    /** Creates the exception for a cause outside the stored data, which the user can fix. */
    static UnusableDataDirectoryException unusable(String message, Throwable cause) {
        UnusableDataDirectoryException exception = unusable(message);
        exception.initCause(cause);
        return exception;
    }

    static UnusableDataDirectoryException unusable(String message) {
        return new UnusableDataDirectoryException(message, /* damage= */ false);
    }

    /** Creates the exception for corrupt data, with the commands that repair it. */
    static UnusableDataDirectoryException damaged(Path directory, String problem, String loss) {
        // The path is quoted, because users copy the commands into a shell.
        String path = directory.toString();
        String quotedPath = path.matches("[\\w./-]+") ? path : "'" + path.replace("'", "'\\''") + "'";
        return new UnusableDataDirectoryException(
                """
                %s
                Nothing was changed. %s
                To see what a repair would do:  ./synap doctor --data %s
                To repair and lose that data:  ./synap doctor --data %s --repair\
                """.formatted(problem, loss, quotedPath, quotedPath), /* damage= */ true);
    }
}
