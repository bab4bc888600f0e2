package io.synap.server.call.feed;

import io.synap.server.call.CallLimits;
import io.synap.server.call.Closing;
import io.synap.server.call.CommandCall;
import io.synap.server.call.CommandRegistry;
import io.synap.server.call.ListPage;
import io.synap.server.call.LivePath;
import io.synap.server.feed.Change;
import io.synap.server.feed.ChangeFeed;
import io.synap.server.feed.ChangeFilter;
import io.synap.server.feed.ChangePage;
import io.synap.server.feed.FeedPosition;
import io.synap.server.node.Access;
import io.synap.server.value.Fields;
import io.synap.server.value.Parameters;
import io.synap.server.value.ValueOutput;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Registers the handlers for the change feed. Confined to one event loop. */
public final class FeedFamily {
    private static final String CHANGES = "/api/v1/changes";
    private static final int LIMIT_DEFAULT = 100;

    private final ChangeFeed feed;
    private final CallLimits limits;
    private final ChangeJson json = new ChangeJson();
    private final ChangeSource changes;
    private final KeyWatchSource keys;

    /** Adds the commands to the registry. */
    public FeedFamily(ChangeFeed feed, Access access, CallLimits limits, CommandRegistry registry) {
        this.feed = feed;
        this.limits = limits;
        this.changes = new ChangeSource(feed, json);
        this.keys = new KeyWatchSource(feed, access, json);
        registry.add("changes.read", this::read);
        registry.add("changes.subscribe", call -> call.live().subscribe(call, changes));
        registry.add("changes.unsubscribe", Closing::close);
        registry.add("kv.watch", call -> call.live().subscribe(call, keys));
        registry.add("kv.unwatch", Closing::close);
    }

    /** The paths that open a subscription without a command. */
    public List<LivePath> livePaths() {
        String feedQuery = "cursor?:string family?:string match?:string";
        String keyQuery = "keys:string cursor?:string from_version?:integer";
        String feedAbout = "Changes of all families, as they come.";
        String keyAbout = "Changes of the keys that match, with their values, as they come.";
        LivePath watch = LivePath.webSocket("kv.watch", "/ws/kv", keyQuery, keyAbout, keys);
        return List.of(
                LivePath.webSocket("changes.subscribe", "/ws/changes", feedQuery, feedAbout, changes),
                watch,
                watch.published("/kv/ws", keyQuery),
                LivePath.events("changes.subscribe", CHANGES, feedQuery, feedAbout, changes),
                LivePath.events("changes.subscribe", CHANGES + "/live", feedQuery, feedAbout, changes),
                LivePath.events("kv.watch", "/api/v1/kv/live", keyQuery, keyAbout, keys));
    }

    private void read(CommandCall call) {
        Parameters arguments = call.arguments();
        long limit = arguments.integer("limit", Math.min(LIMIT_DEFAULT, limits.listMax()));
        if (limit < 1 || limit > limits.listMax()) {
            throw Fields.invalid("'limit' must be 1 to " + limits.listMax());
        }
        long wait = arguments.integer("wait_ms", 0);
        if (wait < 0) {
            throw Fields.invalid("'wait_ms' is negative");
        }
        ChangeFilter filter = FeedArguments.filter(call);
        @Nullable String cursor = arguments.textOrNull("cursor");
        FeedPosition from = FeedArguments.position(feed, cursor);
        if (wait == 0 && (cursor == null || cursor.isEmpty())) {
            // There can be no change yet. Clients start in this way.
            write(call.out(), (int) limit, new ChangePage(List.of(), from.cursor()));
            return;
        }
        long waitMillis = Math.min(wait, limits.waitMillisMax());
        call.await(feed.read(from, filter, (int) limit, waitMillis), page -> write(call.out(), (int) limit, page));
    }

    private void write(ValueOutput out, int limit, ChangePage page) {
        out.beginObject().name("data").beginArray();
        for (Change change : page.changes()) {
            json.element(out, change);
        }
        ListPage.end(out, limit, page.cursor());
    }
}
