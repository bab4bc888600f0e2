package io.synap.server.extension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.error.SynapClientException;
import io.synap.client.room.NewEvent;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomSettings;
import io.synap.extension.storage.RoomHandle;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PipelinedRemovalTest {
    private static final int EVENTS = 1000;

    @Test
    void removalsOfAnExtensionShareFsyncsAndSkipAbsentEvents(@TempDir Path folder) throws IOException {
        try (TestServer server = TestServer.start("persistence.dir=" + folder, "persistence.fsync=always");
                SynapClient client = SynapClient.over(server.transport(), new ClientOptions())) {
            RoomHandle room = new RoomHandle(client, "r");
            room.getOrCreate(RoomSettings.unchanged());
            room.publishAll(Collections.nCopies(EVENTS, NewEvent.of(new byte[1])));
            room.remove(7);
            long before = server.persistence().log().syncCount();

            long removed = room.removeAllPresent(LongStream.range(0, EVENTS).boxed());

            assertThat(removed).isEqualTo(EVENTS - 1);
            assertThat(room.scan()).isEmpty();
            // Sequential removals take one fsync for each of the 999 events.
            assertThat(server.persistence().log().syncCount() - before).isLessThan(EVENTS - 1);
        }
    }

    @Test
    void replacementSkipsAbsentEventsAndKeepsOneWhoseCopyIsRefused(@TempDir Path folder) throws IOException {
        try (TestServer server = TestServer.start("persistence.dir=" + folder, "limits.message_bytes_max=64kb");
                SynapClient client = SynapClient.over(server.transport(), new ClientOptions())) {
            RoomHandle room = new RoomHandle(client, "r");
            room.getOrCreate(RoomSettings.unchanged().keepEvents(EVENTS));
            room.publishAll(Collections.nCopies(EVENTS, NewEvent.of(new byte[1])));
            List<RoomEvent<byte[]>> events = room.scan().toList();
            room.remove(7);

            assertThatExceptionOfType(SynapClientException.class)
                    .isThrownBy(
                            () -> room.replaceAllPresent(events.subList(0, 1), _ -> NewEvent.of(new byte[100_000])));
            room.replaceAllPresent(events, _ -> NewEvent.of(new byte[2]));

            assertThat(room.scan()).hasSize(EVENTS - 1).allMatch(event -> event.value().length == 2);
        }
    }

    @Test
    void replacementKeepsTheEventWhileMemoryIsFull(@TempDir Path folder) throws IOException {
        try (TestServer server = TestServer.start("persistence.dir=" + folder, "memory.max=16mb");
                SynapClient client = SynapClient.over(server.transport(), new ClientOptions())) {
            RoomHandle room = new RoomHandle(client, "r");
            room.getOrCreate(RoomSettings.unchanged());
            room.publish(NewEvent.of(new byte[1]));
            int keys = 0;
            while ("OK".equals(server.redis("SET", "k" + keys, "x".repeat(20_000)))) {
                assertThat(++keys).isLessThan(1000);
            }
            List<RoomEvent<byte[]>> events = room.scan().toList();

            assertThatExceptionOfType(SynapClientException.class)
                    .isThrownBy(() -> room.replaceAllPresent(events, _ -> NewEvent.of(new byte[100_000])))
                    .matches(refusal -> refusal.is(ErrorCode.OUT_OF_MEMORY));
            assertThat(room.scan()).singleElement().matches(event -> event.value().length == 1);

            assertThat(server.redis("CONFIG", "SET", "maxmemory", "32mb")).isEqualTo("OK");
            room.replaceAllPresent(events, _ -> NewEvent.of(new byte[100_000]));
            assertThat(room.scan()).singleElement().matches(event -> event.value().length == 100_000);
        }
    }
}
