package io.synap.server.data.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.value.NativeByteString;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A change is offered only to the readers whose patterns can match it. */
final class ChangeFeedReaderIndexTest {
    private static final ChangeFeedPosition START =
            new ChangeFeedPosition(new ReplicationHistoryId(1, 2), ShardSequenceVector.ZERO);

    private final ChangeFeedReaderIndex<ChangeFeedReader> live = new ChangeFeedReaderIndex<>();
    private final NativeByteString name = new NativeByteString();

    @Test
    void lookupReturnsOnlyReadersWhosePatternsCanMatchTheKey() {
        for (int i = 0; i < 5_000; i++) {
            var _ = add("user:" + i + ":name");
        }
        ChangeFeedReader everything = add();
        ChangeFeedReader suffix = add("*:name");
        ChangeFeedReader twice = add("user:*", "us?r:7*", "user:*");
        ChangeFeedReader escaped = add("\\*ä[bc]");
        ChangeFeedReader other = add("örder:[0-9]");
        ChangeFeedReader own = live.all().get(7);
        assertThat(candidates("user:7:name")).containsExactlyInAnyOrder(everything, suffix, escaped, twice, own);
        assertThat(candidates("örder:1")).containsExactlyInAnyOrder(everything, suffix, escaped, other);
        live.removeIf(reader -> !reader.equals(own));
        assertThat(candidates("user:7:name")).containsExactly(own);
        assertThat(candidates("")).isEmpty();
    }

    private List<ChangeFeedReader> candidates(String text) {
        name.set(text);
        return live.candidates(name.address(), name.length());
    }

    private ChangeFeedReader add(String... patterns) {
        ChangeFeedReader reader = new ChangeFeedPageReader(
                new ChangeFeedFilter(Set.of(), List.of(patterns), EffectivePermissions.ALL),
                START,
                ShardSequenceVector.ZERO,
                1,
                0,
                0,
                new CompletableFuture<>());
        live.add(reader);
        return reader;
    }
}
