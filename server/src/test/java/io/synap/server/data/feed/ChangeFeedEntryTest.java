package io.synap.server.data.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.oplog.Bytes;
import io.synap.server.data.feed.ChangeFeedEntry.Detail;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The weight of a change, which limits the heap of a slow subscriber and of a page. */
final class ChangeFeedEntryTest {
    @Test
    void sizeEstimateOfChangeCountsTheOtherKeyOfARenameAndTheConsumerGroupName() {
        Bytes name = Bytes.utf8("n".repeat(60_000));
        List<Detail> details = List.of(
                new Detail.RenamedTo(name), new Detail.RenamedFrom(name, new Detail.None()), new Detail.InGroup(name));

        assertThat(details)
                .map(detail -> new ChangeFeedEntry(ChangedObjectType.KV, "", 0, Bytes.utf8("k"), 0, 1, 0, detail, ""))
                .map(ChangeFeedEntry::estimatedBytes)
                .allSatisfy(weight -> assertThat(weight).isGreaterThan(name.length()));
    }
}
