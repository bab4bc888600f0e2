package io.synap.server.cluster.sharding;

import io.synap.protocol.operation.Bytes;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.server.cluster.sharding.ShardLeaderClient.Body;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Encodes the variable-length fields of RPCs between shard groups. Stateless. */
public final class ShardGroupRpcCodec {
    private ShardGroupRpcCodec() {}

    public static byte[] encode(Body body) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        body.writeTo(new DataOutputStream(bytes));
        return bytes.toByteArray();
    }

    public static void write(DataOutputStream out, byte[] bytes) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    /** Writes a string of any length, unlike {@link DataOutputStream#writeUTF}. */
    public static void write(DataOutputStream out, String text) throws IOException {
        write(out, text.getBytes(StandardCharsets.UTF_8));
    }

    public static void write(DataOutputStream out, Map<String, String> texts) throws IOException {
        out.writeInt(texts.size());
        for (Map.Entry<String, String> entry : texts.entrySet()) {
            write(out, entry.getKey());
            write(out, entry.getValue());
        }
    }

    public static void writeNames(DataOutputStream out, Collection<Bytes> names) throws IOException {
        out.writeInt(names.size());
        for (Bytes name : names) {
            write(out, name.toArray());
        }
    }

    public static List<Bytes> readNames(DataInputStream in) throws IOException {
        List<Bytes> names = new ArrayList<>();
        for (int remaining = in.readInt(); remaining > 0; remaining--) {
            names.add(Bytes.of(readBytes(in)));
        }
        return names;
    }

    public static byte[] readBytes(DataInputStream in) throws IOException {
        return in.readNBytes(in.readInt());
    }

    public static String readString(DataInputStream in) throws IOException {
        return new String(readBytes(in), StandardCharsets.UTF_8);
    }

    /** Reads a string map, keeping the order in which it was written. */
    public static Map<String, String> readStringMap(DataInputStream in) throws IOException {
        Map<String, String> texts = new LinkedHashMap<>();
        for (int remaining = in.readInt(); remaining > 0; remaining--) {
            texts.put(readString(in), readString(in));
        }
        return texts;
    }

    static void writeHistoryFileIds(DataOutputStream out, List<HistoryFileId> fileIds) throws IOException {
        out.writeInt(fileIds.size());
        for (HistoryFileId fileId : fileIds) {
            out.writeLong(fileId.high());
            out.writeLong(fileId.low());
        }
    }

    static List<HistoryFileId> readHistoryFileIds(DataInputStream in) throws IOException {
        List<HistoryFileId> fileIds = new ArrayList<>();
        for (int remaining = in.readInt(); remaining > 0; remaining--) {
            fileIds.add(new HistoryFileId(in.readLong(), in.readLong()));
        }
        return fileIds;
    }

    /** Reads group numbers until the end of the request. */
    static List<Integer> readGroupNumbers(DataInputStream in) throws IOException {
        List<Integer> groups = new ArrayList<>();
        while (in.available() > 0) {
            groups.add(in.readInt());
        }
        return groups;
    }
}
