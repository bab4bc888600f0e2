package io.synap.server.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.history.HistoryId;
import io.synap.replication.history.SequenceVector;
import io.synap.server.security.Rights;
import io.synap.server.value.NativeText;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A change is offered only to the readers whose patterns can match it. */
final class LiveReadersTest {
    private static final FeedPosition START = new FeedPosition(new HistoryId(1, 2), SequenceVector.ZERO);

    private final LiveReaders live = new LiveReaders();
    private final NativeText name = new NativeText();

    @Test
    void aChangeFindsItsWatchersAmongThousands() {
        for (int i = 0; i < 5_000; i++) {
            var _ = add("user:" + i + ":name");
        }
        FeedReader everything = add();
        FeedReader suffix = add("*:name");
        FeedReader twice = add("user:*", "us?r:7*", "user:*");
        FeedReader escaped = add("\\*ä[bc]");
        FeedReader other = add("örder:[0-9]");
        FeedReader own = live.all().get(7);
        assertThat(candidates("user:7:name")).containsExactlyInAnyOrder(everything, suffix, escaped, twice, own);
        assertThat(candidates("örder:1")).containsExactlyInAnyOrder(everything, suffix, escaped, other);
        live.removeIf(each -> !each.equals(own));
        assertThat(candidates("user:7:name")).containsExactly(own);
        assertThat(candidates("")).isEmpty();
    }

    private List<FeedReader> candidates(String text) {
        name.set(text);
        return live.candidates(name.address(), name.length());
    }

    private FeedReader add(String... patterns) {
        FeedReader reader = new PageReader(
                new ChangeFilter(Set.of(), List.of(patterns), Rights.ALL),
                START,
                SequenceVector.ZERO,
                1,
                0,
                0,
                new CompletableFuture<>());
        live.add(reader);
        return reader;
    }
}
