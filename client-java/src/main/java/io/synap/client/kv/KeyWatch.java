package io.synap.client.kv;

import io.synap.client.live.LivePublisher;
import io.synap.client.wire.Arguments;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Selects the keys to watch and the position to start from. Immutable: each method returns a changed copy. By default a
 * watch starts with new changes.
 */
public final class KeyWatch {
    private final List<String> patterns;
    private final Optional<String> cursor;
    private final OptionalLong version;
    private final int buffer;

    private KeyWatch(List<String> patterns, Optional<String> cursor, OptionalLong version, int buffer) {
        this.patterns = patterns;
        this.cursor = cursor;
        this.version = version;
        this.buffer = buffer;
    }

    /** Keys that match at least one of these patterns: {@code *}, {@code ?}, {@code [a-z]}. */
    public static KeyWatch of(String... patterns) {
        return of(List.of(patterns));
    }

    /** Keys that match at least one of these patterns; at most 100. */
    public static KeyWatch of(List<String> patterns) {
        if (patterns.isEmpty()) {
            throw new IllegalArgumentException("patterns must not be empty; use * for all keys");
        }
        patterns.forEach(each -> KvArgumentChecks.requireNonEmpty("pattern", each));
        return new KeyWatch(List.copyOf(patterns), Optional.empty(), OptionalLong.empty(), LivePublisher.BUFFER_EVENTS);
    }

    /** Starts after an event that this or another process received. */
    public KeyWatch after(String eventCursor) {
        return new KeyWatch(
                patterns, Optional.of(KvArgumentChecks.requireNonEmpty("cursor", eventCursor)), version, buffer);
    }

    /**
     * Starts after a version of the key, so that no change is missed between reading and watching. It requires exactly
     * one key and no pattern.
     */
    public KeyWatch afterVersion(long readVersion) {
        if (patterns.size() != 1) {
            throw new IllegalArgumentException("afterVersion requires exactly one key, not " + patterns);
        }
        return new KeyWatch(patterns, cursor, OptionalLong.of(readVersion), buffer);
    }

    /** The maximum number of events buffered in this process. Default: 1,024. */
    public KeyWatch buffer(int events) {
        if (events < 1) {
            throw new IllegalArgumentException("buffer must be at least 1, but is " + events);
        }
        return new KeyWatch(patterns, cursor, version, events);
    }

    int buffer() {
        return buffer;
    }

    Arguments arguments() {
        Arguments arguments = Arguments.none().texts("keys", patterns);
        version.ifPresent(readVersion -> arguments.integer("from_version", readVersion));
        return arguments;
    }

    Optional<String> cursor() {
        return cursor;
    }

    @Override
    public String toString() {
        return "KeyWatch" + patterns;
    }
}
