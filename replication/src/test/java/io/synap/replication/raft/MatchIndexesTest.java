package io.synap.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.files.DiskFileStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The match indexes that members keep of each other. */
final class MatchIndexesTest {
    private final MatchIndexes matchIndexes = new MatchIndexes();

    @Test
    void mergingMatchIndexesFromAPeerKeepsTheHigherIndexOfEachMember() {
        matchIndexes.acknowledge("a", 5);
        matchIndexes.acknowledge("b", 5);
        matchIndexes.merge("roll\nconfirmed a 7\nconfirmed b 3\nsomething of a later version\n");
        assertThat(matchIndexes.matchIndex("a")).isEqualTo(7);
        assertThat(matchIndexes.matchIndex("b")).isEqualTo(5);
        assertThat(matchIndexes.matchIndex("c")).isEqualTo(-1);
    }

    @Test
    void voterReplacedByAStandbyCountsAsActiveAgainOnceItAcksANewEntry() {
        matchIndexes.acknowledge("leader", 9);
        matchIndexes.acknowledge("lost", 5);
        assertThat(matchIndexes.isReplaced("lost")).isFalse();
        assertThat(matchIndexes.isReplaced("new")).isFalse();
        matchIndexes.markReplaced("lost");
        matchIndexes.acknowledge("lost", 9);
        assertThat(matchIndexes.isReplaced("lost")).isTrue();
        matchIndexes.acknowledge("lost", 10);
        assertThat(matchIndexes.isReplaced("lost")).isFalse();
        assertThat(matchIndexes.wasRemovedBySpare("lost")).isTrue();
        assertThat(matchIndexes.wasRemovedBySpare("leader")).isFalse();
    }

    @Test
    void matchIndexesOfTheOldestMembersAreForgottenWhenTooManyAreTracked() {
        for (int i = 0; i < 1_000; i++) {
            matchIndexes.acknowledge("n" + i, i);
        }
        assertThat(matchIndexes.matchIndex("n0")).isEqualTo(-1);
        assertThat(matchIndexes.matchIndex("n999")).isEqualTo(999);
    }

    @Test
    void indexesRoundTripThroughFileAndCorruptFileIsIgnored(@TempDir Path folder) throws IOException {
        matchIndexes.acknowledge("a", 5);
        matchIndexes.write(new DiskFileStore(), folder);
        MatchIndexes read = new MatchIndexes();
        read.read(new DiskFileStore(), folder);
        assertThat(read.matchIndex("a")).isEqualTo(5);

        Path file = folder.resolve("CONFIRMED");
        Files.writeString(file, Files.readString(file).replace("a 5", "a 7"));
        read.read(new DiskFileStore(), folder);
        assertThat(read.matchIndex("a")).isEqualTo(5);
    }

    @Test
    void removingAMemberClearsTheRecordThatAStandbyTookOverItsVote() {
        matchIndexes.acknowledge("leader", 9);
        matchIndexes.markReplaced("lost");
        MatchIndexes other = new MatchIndexes();
        other.merge(matchIndexes.print());
        other.markRemoved("lost");
        matchIndexes.merge(other.print());
        assertThat(matchIndexes.isReplaced("lost")).isFalse();
        assertThat(matchIndexes.wasRemovedBySpare("lost")).isFalse();
        // It has joined again, and is lost again.
        matchIndexes.acknowledge("lost", 20);
        matchIndexes.markReplaced("lost");
        assertThat(matchIndexes.isReplaced("lost")).isTrue();
    }
}
