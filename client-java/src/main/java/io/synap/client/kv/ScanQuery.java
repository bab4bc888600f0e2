package io.synap.client.kv;

import io.synap.client.live.PagePublisher;
import io.synap.client.live.PageReader;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * Selects the keys to list. Immutable: each method returns a changed copy.
 *
 * <p>A key that exists during the whole scan is returned at least once. A key that is set or deleted meanwhile may be
 * returned or not. The keys are in no particular order.
 *
 * {@snippet :
 * try (var keys = client.kv().blocking().scan(ScanQuery.prefix("session:"))) {
 *     long sessions = keys.distinct().count();
 * }
 * }
 */
public final class ScanQuery {
    private static final int PAGE_KEYS = 500;

    /** All keys. */
    public static final ScanQuery ALL = new ScanQuery("", "", PAGE_KEYS);

    private final String prefix;
    private final String glob;
    private final int pageKeys;

    private ScanQuery(String prefix, String glob, int pageKeys) {
        this.prefix = prefix;
        this.glob = glob;
        this.pageKeys = pageKeys;
    }

    /** Keys that start with this prefix. */
    public static ScanQuery prefix(String prefix) {
        return new ScanQuery(KvArgumentChecks.requireNonEmpty("prefix", prefix), "", PAGE_KEYS);
    }

    /** Keys that match the pattern: {@code *}, {@code ?}, {@code [a-z]}; a backslash escapes the next character. */
    public static ScanQuery matching(String glob) {
        return new ScanQuery("", KvArgumentChecks.requireNonEmpty("glob", glob), PAGE_KEYS);
    }

    /** The number of keys per page. Default: 500. */
    public ScanQuery pageKeys(int keys) {
        if (keys < 1) {
            throw new IllegalArgumentException("pageKeys must be at least 1, but is " + keys);
        }
        return new ScanQuery(prefix, glob, keys);
    }

    PagePublisher<String> publisher(Caller caller, Executor executor) {
        return new PagePublisher<>(executor, from -> page(caller, from));
    }

    private CompletionStage<PageReader.Page<String>> page(Caller caller, Optional<String> from) {
        Arguments arguments = Arguments.none().integer("limit", pageKeys);
        if (!prefix.isEmpty()) {
            arguments.text("prefix", prefix);
        }
        if (!glob.isEmpty()) {
            arguments.text("pattern", glob);
        }
        from.ifPresent(cursor -> arguments.text("cursor", cursor));
        return caller.call(ClientKvCommands.SCAN, arguments, payload -> page(payload.tree()));
    }

    private static PageReader.Page<String> page(Value response) {
        List<String> keys =
                response.get("keys").elements().stream().map(Value::text).toList();
        return new PageReader.Page<>(keys, response.get("cursor").textIfAny());
    }
}
