package io.synap.replication.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.files.DiskFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The match indexes that members keep of each other. */
final class RollTest {
    private final Roll roll = new Roll();

    @Test
    void theHigherNumberCountsAndOtherLinesAreIgnored() {
        roll.confirms("a", 5);
        roll.confirms("b", 5);
        roll.merge("roll\nconfirmed a 7\nconfirmed b 3\nsomething of a later version\n");
        assertThat(roll.confirmed("a")).isEqualTo(7);
        assertThat(roll.confirmed("b")).isEqualTo(5);
        assertThat(roll.confirmed("c")).isEqualTo(-1);
    }

    @Test
    void aMemberIsReplacedUntilItConfirmsSomethingLater() {
        roll.confirms("leader", 9);
        roll.confirms("lost", 5);
        assertThat(roll.isReplaced("lost")).isFalse();
        assertThat(roll.isReplaced("new")).isFalse();
        roll.replace("lost");
        roll.confirms("lost", 9);
        assertThat(roll.isReplaced("lost")).isTrue();
        roll.confirms("lost", 10);
        assertThat(roll.isReplaced("lost")).isFalse();
    }

    @Test
    void theOldestOfVeryManyNamesAreForgotten() {
        for (int i = 0; i < 1_000; i++) {
            roll.confirms("n" + i, i);
        }
        assertThat(roll.confirmed("n0")).isEqualTo(-1);
        assertThat(roll.confirmed("n999")).isEqualTo(999);
    }

    @Test
    void itIsStoredAndADamagedFileIsNotBelieved(@TempDir Path folder) throws IOException {
        roll.confirms("a", 5);
        roll.keep(new DiskFiles(), folder);
        Roll read = new Roll();
        read.read(new DiskFiles(), folder);
        assertThat(read.confirmed("a")).isEqualTo(5);

        Path file = folder.resolve("CONFIRMED");
        Files.writeString(file, Files.readString(file).replace("a 5", "a 7"));
        read.read(new DiskFiles(), folder);
        assertThat(read.confirmed("a")).isEqualTo(5);
    }

    @Test
    void aMemberThatIsRemovedAfterAFailedReplacementIsNoSpare() {
        roll.confirms("leader", 9);
        roll.replace("lost");
        Roll other = new Roll();
        other.merge(roll.print());
        other.remove("lost");
        roll.merge(other.print());
        assertThat(roll.isReplaced("lost")).isFalse();
        // It has joined again, and is lost again.
        roll.confirms("lost", 20);
        roll.replace("lost");
        assertThat(roll.isReplaced("lost")).isTrue();
    }
}
