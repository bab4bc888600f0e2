package io.synap.client.change;

import io.synap.client.live.LivePublisher;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;

/**
 * The change feed: every change of the server's data, in order, from any position that is still in the server's log. It
 * requires persistence. Immutable and thread-safe.
 *
 * {@snippet :
 * var listening = Live.forEach(client.changes().follow(ChangeOptions.all().families("kv").matching("user:*")), item -> {
 *     if (item instanceof ChangeItem.Changed changed) {
 *         System.out.println(changed.change().operation() + " " + changed.change().name().orElse(""));
 *     }
 * });
 * listening.close();
 * }
 */
public final class Changes {
    private static final Command READ = Command.repeatable("changes.read");
    private static final Command FOLLOW = Command.repeatable("changes.subscribe");

    private final Caller caller;
    private final Executor executor;

    /** @param executor runs subscribers */
    public Changes(Caller caller, Executor executor) {
        this.caller = caller;
        this.executor = executor;
    }

    /** The blocking version. */
    public BlockingChanges blocking() {
        return new BlockingChanges(this);
    }

    /** Reads a page of changes. Without a cursor the page is empty, and its cursor is the current position. */
    public CompletionStage<ChangePage> read(ChangeOptions options, int limit) {
        return read(options, limit, Duration.ZERO);
    }

    /**
     * Reads a page of changes, and waits if there are none yet. Fails with CURSOR_EXPIRED if the changes after the
     * cursor were removed.
     *
     * @param wait how long to wait for the first change
     */
    public CompletionStage<ChangePage> read(ChangeOptions options, int limit, Duration wait) {
        if (limit < 1 || wait.isNegative()) {
            throw new IllegalArgumentException("limit must be positive and wait not negative: " + limit + ", " + wait);
        }
        Arguments arguments = options.arguments().integer("limit", limit).integer("wait_ms", wait.toMillis());
        options.cursor().ifPresent(cursor -> arguments.text("cursor", cursor));
        return caller.call(READ, arguments, wait, payload -> {
            Value page = payload.tree();
            return new ChangePage(
                    page.get("data").elements().stream()
                            .map(each -> Change.read(each.members()))
                            .toList(),
                    page.get("metadata").get("cursor").text());
        });
    }

    /** Follows changes as they happen. After a lost connection or a restart it continues where it stopped. */
    public Flow.Publisher<ChangeItem> follow(ChangeOptions options) {
        return new LivePublisher<>(
                caller.transport(),
                executor,
                FOLLOW,
                options.arguments(),
                LivePublisher.BUFFER_EVENTS,
                options.cursor(),
                new ChangeEventDecoder());
    }
}
