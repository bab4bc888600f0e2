package io.synap.server.data.feed;

import static io.synap.protocol.command.CommandFlag.LOADING;
import static io.synap.protocol.command.CommonFields.LIMIT;
import static io.synap.protocol.command.CommonFields.WAIT_MS;
import static io.synap.protocol.command.CommonFields.pageOf;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.Route.get;
import static io.synap.server.data.feed.ChangeFeedFields.CHANGE;
import static io.synap.server.data.feed.ChangeFeedFields.FAMILIES;
import static io.synap.server.data.feed.ChangeFeedFields.FAMILY;
import static io.synap.server.data.feed.ChangeFeedFields.FEED_CURSOR;
import static io.synap.server.data.feed.ChangeFeedFields.MATCH;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandFlag;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.RateLimitClass;
import java.util.List;

/** The commands on the change feed. Immutable. */
public final class ChangeFeedDescriptors {
    public static final List<CommandSpec> ALL = List.of(
            CommandSpec.read(CommandFamily.KV, "kv.watch", "Subscribes to the changes of a key."),
            CommandSpec.read(CommandFamily.KV, "kv.unwatch", "Ends a subscription to a key.")
                    .flagged(CommandFlag.LOADING),
            changes("read", "Returns changes of what is stored, and can wait for them.")
                    .takes(optional(FAMILY, FAMILIES, MATCH, LIMIT, WAIT_MS, FEED_CURSOR))
                    .answers(pageOf(CHANGE, "The changes, in their order."))
                    .with(CommandTrait.WAITS)
                    .at(get("/api/v1/changes")
                            .about("List the changes after a cursor in their order; with wait_ms, wait for a change."
                                    + " Without a cursor the list starts now, with cursor=first at the oldest"
                                    + " change; 410 if the changes after the cursor were removed.")
                            .query(optional(FEED_CURSOR, FAMILY, MATCH, LIMIT, WAIT_MS))),
            changes("subscribe", "Subscribes to the changes of what is stored."),
            changes("unsubscribe", "Ends a subscription to changes.").flagged(LOADING));

    private ChangeFeedDescriptors() {}

    private static CommandSpec changes(String verb, String summary) {
        return CommandSpec.read(CommandFamily.SERVER, "changes." + verb, summary)
                .counts(RateLimitClass.GENERAL);
    }
}
