package io.synap.client.kv;

import java.time.Instant;
import java.util.Optional;

/**
 * An event of a watch on keys. Immutable.
 *
 * {@snippet :
 * Map<String, String> copy = new ConcurrentHashMap<>();
 * Consumer<KeyEvent<String>> told = event -> {
 *     if (event instanceof KeyEvent.Written<String> written) {
 *         copy.put(written.key(), written.value());
 *     } else if (event instanceof KeyEvent.Unseen<String> unseen) {
 *         copy.remove(unseen.key());
 *     } else if (event instanceof KeyEvent.Removed<String> removed) {
 *         copy.remove(removed.key());
 *     } else {
 *         copy.clear(); // Flushed or Missed
 *     }
 * };
 * }
 */
public sealed interface KeyEvent<V> {
    /**
     * The position to continue from with {@link KeyWatch#after}. When one operation causes several events, only the
     * last one has a cursor.
     */
    Optional<String> cursor();

    /**
     * Details of a change.
     *
     * @param operation such as "set", "incr", "expire", "del", "expired", "evicted"
     * @param version the version of the key, which grows with each change
     */
    record About(String operation, long version, Instant time, Optional<String> cursor) {}

    /** A key was set to this value, or only its TTL was changed. */
    record Written<V>(String key, V value, Optional<Instant> expiresAt, About about) implements KeyEvent<V> {
        @Override
        public Optional<String> cursor() {
            return about.cursor();
        }
    }

    /** A key was changed, but the event does not contain the value. */
    record Unseen<V>(String key, Why why, About about) implements KeyEvent<V> {
        /** Why the event does not contain the value. */
        public enum Why {
            /** The value has more than 64 KiB, or has migrated to another shard group. Read the key. */
            TOO_LARGE,
            /** The key was changed again; another event follows. */
            SUPERSEDED,
            /** The codec could not decode the value. */
            UNREADABLE
        }

        @Override
        public Optional<String> cursor() {
            return about.cursor();
        }
    }

    /**
     * A key was deleted, or it expired, was evicted or was renamed.
     *
     * @param renamedTo the new name if the key was renamed
     */
    record Removed<V>(String key, Optional<String> renamedTo, About about) implements KeyEvent<V> {
        @Override
        public Optional<String> cursor() {
            return about.cursor();
        }
    }

    /** All keys were deleted, whatever the patterns of the watch. */
    record Flushed<V>(About about) implements KeyEvent<V> {
        @Override
        public Optional<String> cursor() {
            return about.cursor();
        }
    }

    /** Events are missing here, because the server no longer has them. Reload the keys. */
    record Missed<V>(Optional<String> cursor) implements KeyEvent<V> {}
}
