package io.synap.server.data.dump;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.Shard;
import io.synap.engine.stream.RoomPayloadWriter;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** SLOAD refuses the steps that would leave a room inconsistent. */
@Tag("ci")
final class RoomLoadCommandTest extends FolderImportFixture {
    private String events = "";
    private String group = "";

    @BeforeEach
    void writePayloads() throws IOException {
        startServer("data");
        for (int i = 1; i <= 4; i++) {
            data.run("XADD source " + i + "-1 key k" + i + " correlation_id c own " + i);
        }
        http("PUT /streams/source/groups/g {'from':'first','lease_ms':3600000}");
        http("POST /streams/source/groups/g/receive {'consumer':'ann','limit':3}");
        http("POST /streams/source/groups/g/reject {'receipts':['0'],'error':'bad'}");
        http("POST /streams/source/groups/g/nack {'receipts':['1'],'delay_ms':3600000}");
        Bytes name = Bytes.utf8("source");
        Shard shard = server.engine().shard(HashSlots.shardOf(name.toArray()));
        shard.lock();
        try {
            StreamRoom room =
                    Objects.requireNonNull(shard.streams().roomIndex().of(0).find(name));
            RoomPayloadWriter writer = new RoomPayloadWriter(time -> time);
            var _ = room.read(0, 3, 4, Long.MAX_VALUE, writer::addEvent);
            events = new String(writer.take(), StandardCharsets.ISO_8859_1);
            Objects.requireNonNull(room.groups()).all().forEach(writer::addGroup);
            group = new String(writer.take(), StandardCharsets.ISO_8859_1);
        } finally {
            shard.unlock();
        }
    }

    private String startLoad(String room) throws IOException {
        String reply = ours.call("SLOAD", room, "START", "KEEP", "1", "0", "4", "4", "1", "4");
        assertThat(reply).startsWith(":");
        return reply.substring(1).strip();
    }

    @Test
    void replacingAUsedPartitionNeedsAGrantOnAllGroups() throws IOException {
        http("POST /topics/clicks {'num_partitions':2}");
        http("POST /topics/clicks/events {'partition_id':0,'data':0}");
        data.run("ACL SETUSER app on >a-long-password ~clicks* +@all", "AUTH app a-long-password");

        assertThat(ours.call("SLOAD", "clicks/0", "START", "REPLACE", "1", "0", "0", "0", "0", "0"))
                .startsWith("-NOPERM");
        assertThat(ours.call("SLOAD", "clicks/1", "START", "REPLACE", "1", "0", "0", "0", "0", "0"))
                .startsWith(":");
    }

    @Test
    void noStepDeletesTheRoomOfAUser() throws IOException {
        data.run("XADD {a}:loading:0 1-1 f 1", "EXPIRE {a}:loading:0 3600");
        String epoch = startLoad("{a}");
        assertThat(server.redis("XLEN", "{a}:loading:0")).isEqualTo(1L);

        String staging = data.keys().stream()
                .filter(name -> name.startsWith("{a}") && !name.equals("{a}:loading:0"))
                .findFirst()
                .orElseThrow();
        data.run("PERSIST " + staging, "XADD " + staging + " 9-1 f 1");
        assertThat(ours.call("SLOAD", "{a}", "ABORT", epoch)).contains("another client");
        assertThat(ours.call("SLOAD", "{a}", "START", "KEEP", "1", "0", "0", "0", "0", "0"))
                .contains("rename or delete it");
        assertThat(server.redis("XLEN", staging)).isEqualTo(1L);
    }

    @Test
    void stepsOutOfOrderAndThoseOfAnotherLoadAreRefused() throws IOException {
        String abandoned = startLoad("copy");
        String epoch = startLoad("copy");

        assertThat(ours.call("SLOAD", "copy", "EVENTS", abandoned, events)).contains("another client");
        assertThat(ours.call("SLOAD", "copy", "EVENTS", epoch, events.substring(0, 9), events.substring(9)))
                .startsWith("+OK");
        assertThat(ours.call("SLOAD", "copy", "EVENTS", epoch, events)).contains("does not fit the room");
        assertThat(ours.call("SLOAD", "copy", "GROUP", epoch, group)).startsWith("+OK");
        assertThat(ours.call("SLOAD", "copy", "GROUP", epoch, group)).contains("does not fit the room");
        assertThat(ours.call("EXISTS", "copy")).startsWith(":0");

        data.run("XADD copy 9-9 f 1");
        assertThat(ours.call("SLOAD", "copy", "FINISH", epoch, "KEEP", "0", "0", "0"))
                .startsWith("-BUSYKEY");
        data.run("SLOAD copy FINISH " + epoch + " REPLACE 0 0 0");
        assertThat(ours.call("XRANGE", "copy", "-", "+")).isEqualTo(ours.call("XRANGE", "source", "-", "+"));
        assertThat(ours.call("TTL", "copy")).startsWith(":-1");
        assertThat(ours.call("SLOAD", "synap-audit", "START", "REPLACE", "1", "0", "0", "0", "0", "0"))
                .contains("belongs to the server");
    }

    /** The payload with each byte changed in turn to 0, 1 and 255, and cut off at some places. */
    private static List<String> damaged(String payload) {
        List<String> variants = new ArrayList<>();
        for (int position = 0; position < payload.length(); position++) {
            for (char value : new char[] {0, 1, 255}) {
                if (payload.charAt(position) != value) {
                    variants.add(payload.substring(0, position) + value + payload.substring(position + 1));
                }
            }
            if (position % 7 == 1) {
                variants.add(payload.substring(0, position));
            }
        }
        return variants;
    }

    @Test
    @Tag("nightly")
    void damagedPayloadsAreRefusedOrGiveRoomsThatRecover() throws IOException {
        List<List<String>> loads = new ArrayList<>();
        damaged(events).forEach(variant -> loads.add(List.of(variant, group)));
        damaged(group).forEach(variant -> loads.add(List.of(events, variant)));
        int refused = 0;
        for (int i = 0; i < loads.size(); i++) {
            String room = "copy" + i;
            String epoch = startLoad(room);
            String replies = ours.call(
                            "SLOAD", room, "EVENTS", epoch, loads.get(i).getFirst())
                    + ours.call("SLOAD", room, "GROUP", epoch, loads.get(i).getLast());
            assertThat(replies).matches("(\\+OK\r\n|-.*(malformed|at most).*\r\n){2}");
            refused += replies.contains("-") ? 1 : 0;
            data.run("SLOAD " + room + " FINISH " + epoch + " KEEP 0 0 0", "XADD " + room + " 5-1 f 1");
            assertThat(ours.call("XREADGROUP", "GROUP", "g", "bob", "STREAMS", room, ">")
                            + ours.call("XAUTOCLAIM", room, "g", "eve", "0", "0"))
                    .doesNotContainIgnoringCase("internal");
        }
        assertThat(refused).isBetween(100, loads.size() - 100);

        Map<String, String> before = eventsByRoom();
        for (int restart = 0; restart < 2; restart++) {
            server.close();
            startServer("data");
            assertThat(eventsByRoom()).isEqualTo(before);
            assertThat(synap("snapshot")).endsWith("[0]");
        }
    }

    private Map<String, String> eventsByRoom() throws IOException {
        Map<String, String> rooms = new TreeMap<>();
        for (String room : data.keys()) {
            rooms.put(room, ours.call("XRANGE", room, "-", "+"));
        }
        return rooms;
    }
}
