package io.synap.server.data.dump;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.rdb.Crc64;
import io.synap.protocol.rdb.DumpPayloadWriter;
import io.synap.protocol.rdb.RdbDumpPayload;
import io.synap.protocol.rdb.RdbValueElement;
import io.synap.protocol.rdb.RdbValueElement.StreamId;
import io.synap.server.transport.resp.RawRespConnection;
import io.synap.server.transport.resp.RedisComparisonFixture;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests DUMP and RESTORE from Redis and Valkey to Synap, and back. */
@Tag("ci")
final class DumpRestoreTest {

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void optionsAndErrorsMatchRedis(int version) throws IOException {
        try (RedisComparisonFixture peers = RedisComparisonFixture.redis(version)) {
            peers.play("/resp/restore.txt");
        }
    }

    private static String dump(RawRespConnection from, String key) throws IOException {
        return RedisSampleData.strings(from.call("DUMP", key)).getFirst();
    }

    private static void copyAll(RawRespConnection from, RawRespConnection to) throws IOException {
        for (String key : new RedisSampleData(from).keys()) {
            String deadline = from.call("PEXPIRETIME", key).strip().substring(1).replace("-1", "0");
            assertThat(to.call("RESTORE", key, deadline, dump(from, key), "ABSTTL", "REPLACE"))
                    .as(key)
                    .isEqualTo("+OK\r\n");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void everyTypeRoundTripsWithRedisAndValkey(boolean isValkey) throws IOException {
        try (RedisComparisonFixture peers =
                isValkey ? RedisComparisonFixture.valkey(2) : RedisComparisonFixture.redis(2)) {
            RedisSampleData theirs = new RedisSampleData(peers.theirs());
            theirs.addSmall();
            theirs.addLarge(1000);
            theirs.run("CONFIG SET sanitize-dump-payload yes");
            Map<String, String> expected = theirs.content();
            new RedisSampleData(peers.ours())
                    .run("SET stream replaced", "XADD list 1-1 a b", "XADD stream:groups 999-1 a b");

            copyAll(peers.theirs(), peers.ours());
            RedisSampleData.assertSame(new RedisSampleData(peers.ours()).content(), expected);
            if (isValkey) {
                // Valkey refuses the encoding that Redis 7.0 demands for a value of 16,378 bytes.
                peers.same("XDEL", "stream", "11-90");
                expected = theirs.content();
            }
            copyAll(peers.ours(), peers.theirs());
            RedisSampleData.assertSame(theirs.content(), expected);
            peers.same("XREVRANGE", "stream", "+", "-");
            peers.same("XREADGROUP", "GROUP", "billing", "ann", "STREAMS", "stream:groups", "0");
            peers.same("XREADGROUP", "GROUP", "billing", "ann", "COUNT", "2", "STREAMS", "stream:groups", ">");
        }
    }

    @Test
    void hashFieldTtlsRoundTripWithValkey() throws IOException {
        try (RedisComparisonFixture peers = RedisComparisonFixture.valkey(2)) {
            new RedisSampleData(peers.theirs())
                    .run("HSET h a 1 b 2", "HPEXPIREAT h " + RedisSampleData.DEADLINE + " FIELDS 1 b");

            copyAll(peers.theirs(), peers.ours());
            copyAll(peers.ours(), peers.theirs());

            assertThat(peers.same("HPEXPIRETIME", "h", "FIELDS", "2", "a", "b")).contains(RedisSampleData.DEADLINE);
        }
    }

    private static String text(byte[] payload) {
        return new String(payload, StandardCharsets.ISO_8859_1);
    }

    @Test
    void restoreReplaceWithInvalidPayloadLeavesExistingKeyUnchanged() throws IOException {
        byte[] name = {'g'};
        RdbValueElement event = new RdbValueElement.Event(new StreamId(1, 1), List.of(name, name));
        RdbValueElement counters = new RdbValueElement.Counters(new StreamId(9, 9), 2, StreamId.ZERO);
        RdbValueElement group = new RdbValueElement.Group(name, StreamId.ZERO, 0);
        RdbValueElement reader = new RdbValueElement.Reader(name, name, 0);
        RdbValueElement pending = new RdbValueElement.Pending(name, name, new StreamId(1, 1), 0, 1);
        Map<List<RdbValueElement>, String> refusals = Map.of(
                List.of(event, counters, group, reader, pending, reader, pending), "-ERR Bad data format",
                List.of(event, event, counters), "-ERR Bad data format",
                List.of(event, counters, group, group), "-ERR Bad data format",
                List.of(new RdbValueElement.Scored(name, Double.NaN)), "-ERR Bad data format",
                List.of(counters, new RdbValueElement.Group(new byte[2000], StreamId.ZERO, 0)), "-LIMITREACHED",
                List.of(
                                event,
                                new RdbValueElement.Event(new StreamId(2, 2), List.of(name, new byte[2 << 20])),
                                counters),
                        "-ERR message exceeds");
        try (RedisComparisonFixture peers = RedisComparisonFixture.redis(2)) {
            RawRespConnection ours = peers.ours();
            ours.call("XADD", "k", "7-7", "a", "b");
            Map<String, String> before = new RedisSampleData(ours).content();

            for (var refusal : refusals.entrySet()) {
                assertThat(ours.call("RESTORE", "k", "0", text(DumpPayloadWriter.of(refusal.getKey())), "REPLACE"))
                        .startsWith(refusal.getValue());
            }
            peers.same("RESTORE", "k", "0", text(RdbDumpPayload.ofLibraries(List.of(name))), "REPLACE");
            assertThat(new RedisSampleData(ours).content()).isEqualTo(before);
        }
    }

    /** Removed events and skipped strings are no content, but their decompression blocks the event loop too. */
    @Test
    void payloadOverTheDecompressionLimitIsRejected() throws IOException {
        int copies = 4_000;
        int strings = 130;
        ByteBuffer payload = ByteBuffer.allocate(2 << 20);
        // The value of a module, whose strings are read and discarded.
        payload.put(new byte[] {7, 0});
        for (int i = 0; i < strings; i++) {
            payload.put(new byte[] {5, (byte) 0xc3, (byte) 0x80}).putInt(2 + 3 * copies);
            payload.put((byte) 0x80).putInt(1 + 264 * copies).put(new byte[] {0, 'a'});
            for (int copy = 0; copy < copies; copy++) {
                payload.put(new byte[] {(byte) 0xe0, (byte) 0xff, 0});
            }
        }
        payload.put(new byte[] {0, 10, 0}).order(ByteOrder.LITTLE_ENDIAN);
        payload.putLong(Crc64.update(0, payload.slice(0, payload.position())));

        try (RedisComparisonFixture peers = RedisComparisonFixture.redis(2)) {
            assertThat(peers.ours().call("RESTORE", "k", "0", text(Arrays.copyOf(payload.array(), payload.position()))))
                    .startsWith("-LIMITREACHED")
                    .contains("128 MiB");
        }
    }

    /** The checksum is recomputed after each mutation, so that the content is parsed. */
    @Test
    void mutatedPayloadIsRejectedOrRestoresAValidKey() throws IOException {
        try (RedisComparisonFixture peers = RedisComparisonFixture.redis(2)) {
            new RedisSampleData(peers.theirs())
                    .run(
                            "HSET hash a 1 b 2",
                            "ZADD sorted 1.5 a 2 b",
                            "SADD set 1 2",
                            "RPUSH list " + "ab".repeat(30),
                            "XADD stream 1-1 a b",
                            "XADD stream 2-1 c d",
                            "XGROUP CREATE stream g 0",
                            "XREADGROUP GROUP g ann STREAMS stream >",
                            "XDEL stream 1-1");
            RawRespConnection ours = peers.ours();
            SplittableRandom random = peers.random();
            for (String key : List.of("hash", "sorted", "set", "list", "stream")) {
                byte[] intact = dump(peers.theirs(), key).getBytes(StandardCharsets.ISO_8859_1);
                int end = intact.length - Long.BYTES;
                for (int i = 0; i < end * Integer.getInteger("synap.rounds", 1); i++) {
                    ByteBuffer changed = ByteBuffer.wrap(intact.clone()).order(ByteOrder.LITTLE_ENDIAN);
                    changed.put(i % end, (byte) random.nextInt(256));
                    changed.putLong(end, Crc64.update(0, changed.slice(0, end)));
                    String hex = HexFormat.of().formatHex(changed.array());

                    String reply = ours.call("RESTORE", "k", "0", text(changed.array()), "REPLACE");
                    if (reply.startsWith("+")) {
                        reply = ours.call("RESTORE", "copy", "0", dump(ours, "k"), "REPLACE");
                        assertThat(reply).as(hex).startsWith("+");
                    }
                    assertThat(reply)
                            .as(hex)
                            .containsAnyOf("+OK", "Bad data format", "version or checksum", "cannot be restored");
                }
            }
        }
    }

    @Test
    void restoreAppliesTheIdletimeOption() throws IOException {
        try (RedisComparisonFixture peers = RedisComparisonFixture.redis(2)) {
            RawRespConnection ours = peers.ours();
            ours.call("SADD", "a", "x");

            ours.call("RESTORE", "b", "0", dump(ours, "a"), "IDLETIME", "1000000");

            assertThat(ours.call("OBJECT", "IDLETIME", "b")).matches(":1000\\d{3}\r\n");
        }
    }
}
