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

    /** The user can fix the cause outside the directory. */
    static UnusableDataDirectoryException unusable(String message, Throwable cause) {
        UnusableDataDirectoryException refused = unusable(message);
        refused.initCause(cause);
        return refused;
    }

    static UnusableDataDirectoryException unusable(String message) {
        return new UnusableDataDirectoryException(message, false);
    }

    /** Stored data is damaged; a repair is possible. */
    static UnusableDataDirectoryException damaged(Path directory, String what, String loss) {
        // The commands are copied into a shell.
        String path = directory.toString();
        String word = path.matches("[\\w./-]+") ? path : "'" + path.replace("'", "'\\''") + "'";
        return new UnusableDataDirectoryException("""
            %s
            Nothing was changed. %s
            To see what a repair would do:  ./synap doctor --data %s
            To repair and lose that data:  ./synap doctor --data %s --repair\
            """.formatted(what, loss, word, word), true);
    }
}
