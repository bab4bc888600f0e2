package io.synap.replication.backup;

import io.synap.protocol.oplog.Bytes;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The format in which a server sends a {@link ClusterBackup}. Stateless. Numbers are big-endian, and a text has a
 * 16-bit length. The chunks of different groups can alternate.
 *
 * <pre>
 * header:  "SYNAPBK1" | u16 count | for each group: i32 number, i64 mask of its shards
 * chunk:   i32 group | text file | i32 length | bytes
 * trailer: i32 0 | text failure, empty after a success
 * </pre>
 */
public final class ClusterBackupStream {
    /** Receives the chunks of a stream. */
    @FunctionalInterface
    interface ChunkSink {
        void accept(int group, BackupChunk chunk) throws IOException;
    }

    private static final long MAGIC = 0x53594e4150424b31L;
    private static final int TRAILER = 0;

    private ClusterBackupStream() {}

    public static void writeHeader(OutputStream stream, Map<Integer, Long> shardsByGroup) throws IOException {
        DataOutputStream out = new DataOutputStream(stream);
        out.writeLong(MAGIC);
        out.writeShort(shardsByGroup.size());
        for (Map.Entry<Integer, Long> group : shardsByGroup.entrySet()) {
            out.writeInt(group.getKey());
            out.writeLong(group.getValue());
        }
    }

    public static void writeChunk(OutputStream stream, int group, BackupChunk chunk) throws IOException {
        DataOutputStream out = new DataOutputStream(stream);
        out.writeInt(group);
        out.writeUTF(chunk.file());
        out.writeInt(chunk.content().length());
        out.write(chunk.content().toArray());
    }

    public static void writeTrailer(OutputStream stream, String failure) throws IOException {
        DataOutputStream out = new DataOutputStream(stream);
        out.writeInt(TRAILER);
        out.writeUTF(failure);
    }

    /** Returns the shards of each group, in the order of the group numbers. */
    static Map<Integer, Long> readHeader(DataInputStream in) throws IOException {
        if (in.readLong() != MAGIC) {
            throw malformed();
        }
        Map<Integer, Long> shardsByGroup = new TreeMap<>();
        for (int remaining = in.readUnsignedShort(); remaining > 0; remaining--) {
            shardsByGroup.put(in.readInt(), in.readLong());
        }
        return shardsByGroup;
    }

    /** Reads the rest of a stream, and fails unless its trailer reports a success. */
    static void readChunks(DataInputStream in, Set<Integer> groups, ChunkSink sink) throws IOException {
        for (int group = in.readInt(); group != TRAILER; group = in.readInt()) {
            String file = in.readUTF();
            int length = in.readInt();
            if (!groups.contains(group) || length < 0 || length > BackupChunk.BYTES_MAX) {
                throw malformed();
            }
            byte[] content = new byte[length];
            in.readFully(content);
            sink.accept(group, new BackupChunk(file, Bytes.of(content)));
        }
        String failure = in.readUTF();
        if (!failure.isEmpty()) {
            throw new IOException(failure + "; repeat the backup");
        }
    }

    private static IOException malformed() {
        return new IOException("the response is not a backup of this version");
    }
}
