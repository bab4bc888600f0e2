package io.synap.replication.replica;

import io.synap.protocol.HashSlots;
import io.synap.protocol.tiering.RunId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalPosition;
import io.synap.replication.snapshot.ManifestFile;
import io.synap.replication.snapshot.StorageManifest;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Messages over a link. Confined to one thread. Each frame has a running number and a checksum, so a frame that is damaged,
 * lost, repeated or out of order ends the link.
 *
 * <pre>
 *  0  u32  CRC32C of the rest
 *  4  u32  number of the frame, from 0
 *  8  u8   type
 *  9  the fields; numbers are big-endian, texts and bytes have a length of 32 bits
 * </pre>
 */
final class ReplicationChannel implements Closeable {
    static final int HEADER_BYTES = 9;

    private static final byte LOG_BYTES = 6;

    private final ReplicationLink link;
    private int sent;
    private int received;

    ReplicationChannel(ReplicationLink link) {
        this.link = link;
    }

    ReplicationLink link() {
        return link;
    }

    /** Returns the size of the frame. */
    int send(ReplicationMessage message) {
        ByteBuffer frame = encode(message);
        send(frame);
        return frame.capacity();
    }

    /** Sends {@link ReplicationMessage.LogBytes}, which stand in the frame after {@link #HEADER_BYTES} of free room. It is not copied. */
    void sendLog(byte[] frame) {
        frame[8] = LOG_BYTES;
        send(ByteBuffer.wrap(frame));
    }

    @SuppressWarnings("ByteBufferBackingArray") // Each buffer is one whole frame.
    private void send(ByteBuffer frame) {
        frame.putInt(4, sent++);
        frame.putInt(0, checksum(frame.array()));
        link.send(frame.array());
    }

    /** The next message; null if there is none yet. */
    @Nullable
    ReplicationMessage receive() throws IOException {
        byte[] bytes = link.receive();
        if (bytes == null) {
            return null;
        }
        ByteBuffer frame = ByteBuffer.wrap(bytes);
        if (bytes.length < HEADER_BYTES || frame.getInt(0) != checksum(bytes)) {
            throw new IOException("a frame of " + link.peer() + " is damaged, or not one of a Synap server");
        }
        if (frame.getInt(4) != received++) {
            throw new IOException("a frame of " + link.peer() + " is missing or repeated");
        }
        try {
            return decode(frame.position(HEADER_BYTES));
        } catch (RuntimeException wrong) {
            throw new IOException("a message of " + link.peer() + " is malformed", wrong);
        }
    }

    private static int checksum(byte[] frame) {
        CRC32C crc = new CRC32C();
        crc.update(frame, 4, frame.length - 4);
        return (int) crc.getValue();
    }

    private static ByteBuffer encode(ReplicationMessage message) {
        return switch (message) {
            case ReplicationMessage.Challenge(int version, byte[] nonce) ->
                put(begin(1, 8 + nonce.length).putInt(version), nonce);
            case ReplicationMessage.Hello hello -> {
                byte[] name = text(hello.name());
                byte[] manifest = text(ManifestFile.print(hello.manifest()));
                ByteBuffer frame = begin(
                        2,
                        30
                                + hello.nonce().length
                                + hello.proof().length
                                + name.length
                                + manifest.length
                                + 2 * VECTOR_BYTES);
                put(put(put(put(frame, hello.nonce()), hello.proof()), name), manifest);
                put(put(frame, hello.sequences()), hello.times()).put(flag(hello.replaces()));
                yield put(frame, hello.clientPorts()).put(flag(hello.asks())).putInt(hello.levelMax());
            }
            case ReplicationMessage.Welcome welcome -> {
                byte[] manifest = text(ManifestFile.print(welcome.manifest()));
                byte[] path = text(welcome.path());
                ByteBuffer frame =
                        begin(3, 44 + welcome.proof().length + manifest.length + path.length + 2 * VECTOR_BYTES);
                put(put(frame, welcome.proof()), manifest).putLong(welcome.hashSeed());
                put(put(frame, welcome.completeAt()), welcome.common());
                frame.putLong(welcome.stateMillis());
                yield put(put(frame, path), welcome.clientPorts())
                        .putLong(welcome.offsetMillis().orElseThrow());
            }
            case ReplicationMessage.Refusal(boolean lasting, String reason) -> {
                byte[] text = text(reason);
                yield put(begin(4, 5 + text.length).put(flag(lasting)), text);
            }
            case ReplicationMessage.SnapshotBytes(byte[] bytes) ->
                begin(5, bytes.length).put(bytes);
            case ReplicationMessage.LogBytes(byte[] bytes) ->
                begin(LOG_BYTES, bytes.length).put(bytes);
            case ReplicationMessage.Sent(WalPosition end, boolean current, OptionalLong offsetMillis) ->
                put(begin(7, 25), end).put(flag(current)).putLong(offsetMillis.orElseThrow());
            case ReplicationMessage.SyncWanted() -> begin(9, 0);
            case ReplicationMessage.Acknowledged(WalPosition applied, WalPosition synced) ->
                put(put(begin(8, 32), applied), synced);
            case ReplicationMessage.RunMessage aboutRuns -> encodeRuns(aboutRuns);
        };
    }

    private static ByteBuffer encodeRuns(ReplicationMessage.RunMessage message) {
        return switch (message) {
            case ReplicationMessage.RunHello(byte[] nonce, byte[] proof) ->
                put(put(begin(10, 8 + nonce.length + proof.length), nonce), proof);
            case ReplicationMessage.RunsOffered(byte[] proof) -> put(begin(11, 4 + proof.length), proof);
            case ReplicationMessage.SnapshotWanted() -> begin(12, 0);
            case ReplicationMessage.ListRuns() -> begin(13, 0);
            case ReplicationMessage.FetchRun(RunId run) -> put(begin(14, RUN_ID_BYTES), run);
            case ReplicationMessage.RunList(List<RunId> runs, boolean last) -> {
                ByteBuffer frame = begin(15, runs.size() * RUN_ID_BYTES + 1);
                runs.forEach(run -> put(frame, run));
                yield frame.put(flag(last));
            }
            case ReplicationMessage.RunBytes(RunId run, long fileBytes, byte[] bytes) ->
                put(begin(16, RUN_ID_BYTES + 8 + bytes.length), run)
                        .putLong(fileBytes)
                        .put(bytes);
            case ReplicationMessage.RunUnavailable(RunId run) -> put(begin(17, RUN_ID_BYTES), run);
        };
    }

    private static ReplicationMessage decode(ByteBuffer frame) {
        byte type = frame.get(8);
        return switch (type) {
            case 1 -> new ReplicationMessage.Challenge(frame.getInt(), bytes(frame));
            case 2 ->
                new ReplicationMessage.Hello(
                        bytes(frame),
                        bytes(frame),
                        text(frame),
                        manifest(frame),
                        sequences(frame),
                        ofShards(frame),
                        frame.get() != 0,
                        ports(frame),
                        frame.get() != 0,
                        frame.hasRemaining() ? frame.getInt() : ReplicationMessage.Hello.RUNS_LEVEL - 1);
            case 3 ->
                new ReplicationMessage.Welcome(
                        bytes(frame),
                        manifest(frame),
                        frame.getLong(),
                        sequences(frame),
                        sequences(frame),
                        frame.getLong(),
                        text(frame),
                        ports(frame),
                        optional(frame));
            case 4 -> new ReplicationMessage.Refusal(frame.get() != 0, text(frame));
            case 5 -> new ReplicationMessage.SnapshotBytes(rest(frame));
            case LOG_BYTES -> new ReplicationMessage.LogBytes(rest(frame));
            case 7 -> new ReplicationMessage.Sent(position(frame), frame.get() != 0, optional(frame));
            case 8 -> new ReplicationMessage.Acknowledged(position(frame), position(frame));
            case 9 -> new ReplicationMessage.SyncWanted();
            case 10 -> new ReplicationMessage.RunHello(bytes(frame), bytes(frame));
            case 11 -> new ReplicationMessage.RunsOffered(bytes(frame));
            case 12 -> new ReplicationMessage.SnapshotWanted();
            case 13 -> new ReplicationMessage.ListRuns();
            case 14 -> new ReplicationMessage.FetchRun(run(frame));
            case 15 -> new ReplicationMessage.RunList(runs(frame), frame.get() != 0);
            case 16 -> new ReplicationMessage.RunBytes(run(frame), frame.getLong(), rest(frame));
            case 17 -> new ReplicationMessage.RunUnavailable(run(frame));
            default -> throw new IllegalArgumentException("unknown type " + type);
        };
    }

    private static final int VECTOR_BYTES = 8 * HashSlots.SHARDS;
    private static final int RUN_ID_BYTES = 16;

    private static ByteBuffer begin(int type, int bytes) {
        return ByteBuffer.allocate(HEADER_BYTES + bytes).put(8, (byte) type).position(HEADER_BYTES);
    }

    private static ByteBuffer put(ByteBuffer frame, byte[] bytes) {
        return frame.putInt(bytes.length).put(bytes);
    }

    private static ByteBuffer put(ByteBuffer frame, WalPosition position) {
        return frame.putLong(position.segment()).putLong(position.offset());
    }

    private static ByteBuffer put(ByteBuffer frame, ShardSequenceVector sequences) {
        return put(frame, sequences.toArray());
    }

    private static ByteBuffer put(ByteBuffer frame, long[] ofShards) {
        for (long each : ofShards) {
            frame.putLong(each);
        }
        return frame;
    }

    private static ByteBuffer put(ByteBuffer frame, ClientPorts ports) {
        return frame.putInt(ports.http()).putInt(ports.resp());
    }

    private static ByteBuffer put(ByteBuffer frame, RunId run) {
        return frame.putLong(run.high()).putLong(run.low());
    }

    private static byte flag(boolean value) {
        return (byte) (value ? 1 : 0);
    }

    private static byte[] text(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static byte[] bytes(ByteBuffer frame) {
        int length = frame.getInt();
        if (length < 0 || length > frame.remaining()) {
            throw new IllegalArgumentException("a length is out of range");
        }
        byte[] bytes = new byte[length];
        frame.get(bytes);
        return bytes;
    }

    private static byte[] rest(ByteBuffer frame) {
        byte[] bytes = new byte[frame.remaining()];
        frame.get(bytes);
        return bytes;
    }

    private static String text(ByteBuffer frame) {
        return new String(bytes(frame), StandardCharsets.UTF_8);
    }

    private static StorageManifest manifest(ByteBuffer frame) {
        return ManifestFile.parse(text(frame));
    }

    private static ShardSequenceVector sequences(ByteBuffer frame) {
        return ShardSequenceVector.of(ofShards(frame));
    }

    private static long[] ofShards(ByteBuffer frame) {
        long[] numbers = new long[HashSlots.SHARDS];
        Arrays.setAll(numbers, shard -> frame.getLong());
        return numbers;
    }

    /** A last field, which servers below feature level 4 neither send nor read. */
    private static OptionalLong optional(ByteBuffer frame) {
        return frame.hasRemaining() ? OptionalLong.of(frame.getLong()) : OptionalLong.empty();
    }

    private static RunId run(ByteBuffer frame) {
        return new RunId(frame.getLong(), frame.getLong());
    }

    private static List<RunId> runs(ByteBuffer frame) {
        List<RunId> runs = new ArrayList<>();
        while (frame.remaining() >= RUN_ID_BYTES) {
            runs.add(run(frame));
        }
        return runs;
    }

    private static ClientPorts ports(ByteBuffer frame) {
        return new ClientPorts(frame.getInt(), frame.getInt());
    }

    private static WalPosition position(ByteBuffer frame) {
        return new WalPosition(frame.getLong(), frame.getLong());
    }

    @Override
    public void close() {
        link.close();
    }
}
