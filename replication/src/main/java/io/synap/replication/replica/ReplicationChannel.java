package io.synap.replication.replica;

import io.synap.protocol.HashSlots;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.WalPosition;
import io.synap.replication.snapshot.ManifestFile;
import io.synap.replication.snapshot.StorageManifest;
import java.io.Closeable;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Sends and receives replication messages over a connection. Confined to one thread. Each frame has a sequence number
 * and a checksum, so a damaged, lost, duplicated or reordered frame closes the connection.
 *
 * <pre>
 *  0  u32  CRC32C of the rest
 *  4  u32  number of the frame, from 0
 *  8  u8   type
 *  9  the fields; numbers are big-endian, texts and bytes have a length of 32 bits
 * </pre>
 */
final class ReplicationChannel implements Closeable {
    private static final int FRAME_NUMBER_OFFSET = 4;
    private static final int TYPE_OFFSET = 8;
    private static final int CHECKSUM_BYTES = 4;
    private static final int CHALLENGE_TYPE = 1;
    private static final int HELLO_TYPE = 2;
    private static final int WELCOME_TYPE = 3;
    private static final int REFUSAL_TYPE = 4;
    private static final int SNAPSHOT_BYTES_TYPE = 5;
    private static final int SENT_POSITION_TYPE = 7;
    private static final int ACKNOWLEDGED_TYPE = 8;
    private static final int SYNC_REQUEST_TYPE = 9;
    private static final int FILE_HELLO_TYPE = 10;
    private static final int FILES_OFFERED_TYPE = 11;
    private static final int SNAPSHOT_REQUEST_TYPE = 12;
    private static final int LIST_FILES_TYPE = 13;
    private static final int FETCH_FILE_TYPE = 14;
    private static final int FILE_LIST_TYPE = 15;
    private static final int FILE_BYTES_TYPE = 16;
    private static final int FILE_UNAVAILABLE_TYPE = 17;
    static final int HEADER_BYTES = 9;

    private static final byte LOG_BYTES_TYPE = 6;

    private final ReplicationLink link;
    private int sentFrames;
    private int receivedFrames;

    ReplicationChannel(ReplicationLink link) {
        this.link = link;
    }

    ReplicationLink link() {
        return link;
    }

    /** Sends a message, and returns the size of its frame. */
    int send(ReplicationMessage message) {
        ByteBuffer frame = encode(message);
        sendFrame(frame);
        return frame.capacity();
    }

    /**
     * Sends a {@link ReplicationMessage.LogBytes} message without copying it. The payload must follow
     * {@link #HEADER_BYTES} of free space in the array.
     */
    void sendLog(byte[] frame) {
        frame[TYPE_OFFSET] = LOG_BYTES_TYPE;
        sendFrame(ByteBuffer.wrap(frame));
    }

    @SuppressWarnings("ByteBufferBackingArray") // Each buffer is one whole frame.
    private void sendFrame(ByteBuffer frame) {
        frame.putInt(FRAME_NUMBER_OFFSET, sentFrames++);
        frame.putInt(0, checksum(frame.array()));
        link.send(frame.array());
    }

    /**
     * The next message; null if there is none yet.
     *
     * @throws UnsupportedVersionException if the message lacks a field
     */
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
        if (frame.getInt(FRAME_NUMBER_OFFSET) != receivedFrames++) {
            throw new IOException("a frame of " + link.peer() + " is missing or repeated");
        }
        try {
            return decode(frame.position(HEADER_BYTES));
        } catch (BufferUnderflowException _) {
            // Later versions append fields, so an intact frame that ends early comes from an earlier version.
            throw new UnsupportedVersionException("the server at " + link.peer());
        } catch (RuntimeException e) {
            throw new IOException("a message of " + link.peer() + " is malformed", e);
        }
    }

    private static int checksum(byte[] frame) {
        CRC32C crc = new CRC32C();
        crc.update(frame, CHECKSUM_BYTES, frame.length - CHECKSUM_BYTES);
        return (int) crc.getValue();
    }

    /**
     * Encodes a message as a frame. The number in each size expression is the total of the message's fixed-size fields
     * and 4-byte length prefixes.
     */
    private static ByteBuffer encode(ReplicationMessage message) {
        return switch (message) {
            case ReplicationMessage.Challenge(int version, byte[] nonce) ->
                putBytes(newFrame(CHALLENGE_TYPE, 8 + nonce.length).putInt(version), nonce);
            case ReplicationMessage.Hello hello -> {
                byte[] name = utf8(hello.name());
                byte[] manifest = utf8(ManifestFile.print(hello.manifest()));
                ByteBuffer frame = newFrame(
                        HELLO_TYPE,
                        30
                                + hello.nonce().length
                                + hello.proof().length
                                + name.length
                                + manifest.length
                                + 2 * VECTOR_BYTES);
                putBytes(putBytes(putBytes(putBytes(frame, hello.nonce()), hello.proof()), name), manifest);
                putShardValues(putSequences(frame, hello.sequences()), hello.times())
                        .put(booleanToByte(hello.replaces()));
                yield putPorts(frame, hello.clientPorts())
                        .put(booleanToByte(hello.isProbe()))
                        .putInt(hello.levelMax());
            }
            case ReplicationMessage.Welcome welcome -> {
                byte[] manifest = utf8(ManifestFile.print(welcome.manifest()));
                byte[] path = utf8(welcome.path());
                ByteBuffer frame = newFrame(
                        WELCOME_TYPE, 44 + welcome.proof().length + manifest.length + path.length + 2 * VECTOR_BYTES);
                putBytes(putBytes(frame, welcome.proof()), manifest).putLong(welcome.hashSeed());
                putSequences(putSequences(frame, welcome.completeAt()), welcome.common());
                frame.putLong(welcome.stateMillis());
                yield putPorts(putBytes(frame, path), welcome.clientPorts()).putLong(welcome.offsetMillis());
            }
            case ReplicationMessage.Refusal(boolean isPermanent, String reason) -> {
                byte[] text = utf8(reason);
                yield putBytes(newFrame(REFUSAL_TYPE, 5 + text.length).put(booleanToByte(isPermanent)), text);
            }
            case ReplicationMessage.SnapshotBytes(byte[] bytes) ->
                newFrame(SNAPSHOT_BYTES_TYPE, bytes.length).put(bytes);
            case ReplicationMessage.LogBytes(byte[] bytes) ->
                newFrame(LOG_BYTES_TYPE, bytes.length).put(bytes);
            case ReplicationMessage.Sent(WalPosition end, boolean isCaughtUp, long offsetMillis) ->
                putPosition(newFrame(SENT_POSITION_TYPE, 25), end)
                        .put(booleanToByte(isCaughtUp))
                        .putLong(offsetMillis);
            case ReplicationMessage.SyncRequest() -> newFrame(SYNC_REQUEST_TYPE, 0);
            case ReplicationMessage.Acknowledged(WalPosition applied, WalPosition synced) ->
                putPosition(putPosition(newFrame(ACKNOWLEDGED_TYPE, 32), applied), synced);
            case ReplicationMessage.HistoryFileMessage fileMessage -> encodeHistoryFileMessage(fileMessage);
        };
    }

    private static ByteBuffer encodeHistoryFileMessage(ReplicationMessage.HistoryFileMessage message) {
        return switch (message) {
            case ReplicationMessage.HistoryFileHello(byte[] nonce, byte[] proof) ->
                putBytes(putBytes(newFrame(FILE_HELLO_TYPE, 8 + nonce.length + proof.length), nonce), proof);
            case ReplicationMessage.HistoryFilesOffered(byte[] proof, int requestsMax) ->
                putBytes(newFrame(FILES_OFFERED_TYPE, 8 + proof.length), proof).putInt(requestsMax);
            case ReplicationMessage.SnapshotRequest() -> newFrame(SNAPSHOT_REQUEST_TYPE, 0);
            case ReplicationMessage.ListHistoryFiles() -> newFrame(LIST_FILES_TYPE, 0);
            case ReplicationMessage.FetchHistoryFile(HistoryFileId fileId) ->
                putFileId(newFrame(FETCH_FILE_TYPE, FILE_ID_BYTES), fileId);
            case ReplicationMessage.HistoryFileList(List<HistoryFileId> fileIds, boolean last) -> {
                ByteBuffer frame = newFrame(FILE_LIST_TYPE, fileIds.size() * FILE_ID_BYTES + 1);
                fileIds.forEach(fileId -> putFileId(frame, fileId));
                yield frame.put(booleanToByte(last));
            }
            case ReplicationMessage.HistoryFileBytes(HistoryFileId fileId, long fileBytes, byte[] bytes) ->
                putFileId(newFrame(FILE_BYTES_TYPE, FILE_ID_BYTES + 8 + bytes.length), fileId)
                        .putLong(fileBytes)
                        .put(bytes);
            case ReplicationMessage.HistoryFileUnavailable(HistoryFileId fileId) ->
                putFileId(newFrame(FILE_UNAVAILABLE_TYPE, FILE_ID_BYTES), fileId);
        };
    }

    private static ReplicationMessage decode(ByteBuffer frame) {
        byte type = frame.get(TYPE_OFFSET);
        return switch (type) {
            case CHALLENGE_TYPE -> new ReplicationMessage.Challenge(frame.getInt(), readBytes(frame));
            // Fields: nonce, authentication proof, replica name, manifest, shard sequences, shard times, whether
            // unrelated data may be replaced, client ports, whether this is only a trial handshake, highest feature
            // level.
            case HELLO_TYPE ->
                new ReplicationMessage.Hello(
                        readBytes(frame),
                        readBytes(frame),
                        readText(frame),
                        readManifest(frame),
                        readSequences(frame),
                        readShardValues(frame),
                        frame.get() != 0,
                        readPorts(frame),
                        frame.get() != 0,
                        frame.getInt());
            // Fields: authentication proof, manifest, hash seed, the sequences at which a full sync is consistent, the
            // sequences that both servers share, the primary's state time, the server ids of the replication chain,
            // client ports, clock offset.
            case WELCOME_TYPE ->
                new ReplicationMessage.Welcome(
                        readBytes(frame),
                        readManifest(frame),
                        frame.getLong(),
                        readSequences(frame),
                        readSequences(frame),
                        frame.getLong(),
                        readText(frame),
                        readPorts(frame),
                        frame.getLong());
            case REFUSAL_TYPE -> new ReplicationMessage.Refusal(frame.get() != 0, readText(frame));
            case SNAPSHOT_BYTES_TYPE -> new ReplicationMessage.SnapshotBytes(readRemaining(frame));
            case LOG_BYTES_TYPE -> new ReplicationMessage.LogBytes(readRemaining(frame));
            // Fields: the log position up to which everything was sent, whether the replica is caught up, clock offset.
            case SENT_POSITION_TYPE ->
                new ReplicationMessage.Sent(readPosition(frame), frame.get() != 0, frame.getLong());
            // Fields: the applied position, then the fsynced position.
            case ACKNOWLEDGED_TYPE -> new ReplicationMessage.Acknowledged(readPosition(frame), readPosition(frame));
            case SYNC_REQUEST_TYPE -> new ReplicationMessage.SyncRequest();
            case FILE_HELLO_TYPE -> new ReplicationMessage.HistoryFileHello(readBytes(frame), readBytes(frame));
            case FILES_OFFERED_TYPE -> new ReplicationMessage.HistoryFilesOffered(readBytes(frame), frame.getInt());
            case SNAPSHOT_REQUEST_TYPE -> new ReplicationMessage.SnapshotRequest();
            case LIST_FILES_TYPE -> new ReplicationMessage.ListHistoryFiles();
            case FETCH_FILE_TYPE -> new ReplicationMessage.FetchHistoryFile(readFileId(frame));
            case FILE_LIST_TYPE -> new ReplicationMessage.HistoryFileList(readFileIds(frame), frame.get() != 0);
            case FILE_BYTES_TYPE ->
                new ReplicationMessage.HistoryFileBytes(readFileId(frame), frame.getLong(), readRemaining(frame));
            case FILE_UNAVAILABLE_TYPE -> new ReplicationMessage.HistoryFileUnavailable(readFileId(frame));
            default -> throw new IllegalArgumentException("unknown type " + type);
        };
    }

    /** The size of one {@code long} for each shard. */
    private static final int VECTOR_BYTES = 8 * HashSlots.SHARDS;

    private static final int FILE_ID_BYTES = 16;

    private static ByteBuffer newFrame(int type, int payloadBytes) {
        return ByteBuffer.allocate(HEADER_BYTES + payloadBytes)
                .put(TYPE_OFFSET, (byte) type)
                .position(HEADER_BYTES);
    }

    private static ByteBuffer putBytes(ByteBuffer frame, byte[] bytes) {
        return frame.putInt(bytes.length).put(bytes);
    }

    private static ByteBuffer putPosition(ByteBuffer frame, WalPosition position) {
        return frame.putLong(position.segment()).putLong(position.offset());
    }

    private static ByteBuffer putSequences(ByteBuffer frame, ShardSequenceVector sequences) {
        return putShardValues(frame, sequences.toArray());
    }

    private static ByteBuffer putShardValues(ByteBuffer frame, long[] shardValues) {
        for (long value : shardValues) {
            frame.putLong(value);
        }
        return frame;
    }

    private static ByteBuffer putPorts(ByteBuffer frame, ClientPorts ports) {
        return frame.putInt(ports.http()).putInt(ports.resp());
    }

    private static ByteBuffer putFileId(ByteBuffer frame, HistoryFileId fileId) {
        return frame.putLong(fileId.high()).putLong(fileId.low());
    }

    private static byte booleanToByte(boolean value) {
        return (byte) (value ? 1 : 0);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static byte[] readBytes(ByteBuffer frame) {
        int length = frame.getInt();
        if (length < 0 || length > frame.remaining()) {
            throw new IllegalArgumentException("a length is out of range");
        }
        byte[] bytes = new byte[length];
        frame.get(bytes);
        return bytes;
    }

    private static byte[] readRemaining(ByteBuffer frame) {
        byte[] bytes = new byte[frame.remaining()];
        frame.get(bytes);
        return bytes;
    }

    private static String readText(ByteBuffer frame) {
        return new String(readBytes(frame), StandardCharsets.UTF_8);
    }

    private static StorageManifest readManifest(ByteBuffer frame) {
        return ManifestFile.parse(readText(frame));
    }

    private static ShardSequenceVector readSequences(ByteBuffer frame) {
        return ShardSequenceVector.of(readShardValues(frame));
    }

    private static long[] readShardValues(ByteBuffer frame) {
        long[] numbers = new long[HashSlots.SHARDS];
        Arrays.setAll(numbers, shard -> frame.getLong());
        return numbers;
    }

    private static HistoryFileId readFileId(ByteBuffer frame) {
        return new HistoryFileId(frame.getLong(), frame.getLong());
    }

    private static List<HistoryFileId> readFileIds(ByteBuffer frame) {
        List<HistoryFileId> fileIds = new ArrayList<>();
        while (frame.remaining() >= FILE_ID_BYTES) {
            fileIds.add(readFileId(frame));
        }
        return fileIds;
    }

    private static ClientPorts readPorts(ByteBuffer frame) {
        return new ClientPorts(frame.getInt(), frame.getInt());
    }

    private static WalPosition readPosition(ByteBuffer frame) {
        return new WalPosition(frame.getLong(), frame.getLong());
    }

    @Override
    public void close() {
        link.close();
    }
}
