package io.synap.server.cluster.sharding;

import io.synap.protocol.operation.Bytes;
import io.synap.protocol.tiering.RunId;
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

    public static byte[] bytes(Body body) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        body.writeTo(new DataOutputStream(bytes));
        return bytes.toByteArray();
    }

    public static void write(DataOutputStream out, byte[] bytes) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    /** Other than {@link DataOutputStream#writeUTF}, for a text of any length. */
    public static void write(DataOutputStream out, String text) throws IOException {
        write(out, text.getBytes(StandardCharsets.UTF_8));
    }

    public static void write(DataOutputStream out, Map<String, String> texts) throws IOException {
        out.writeInt(texts.size());
        for (Map.Entry<String, String> each : texts.entrySet()) {
            write(out, each.getKey());
            write(out, each.getValue());
        }
    }

    public static void writeNames(DataOutputStream out, Collection<Bytes> names) throws IOException {
        out.writeInt(names.size());
        for (Bytes each : names) {
            write(out, each.toArray());
        }
    }

    public static List<Bytes> names(DataInputStream in) throws IOException {
        List<Bytes> names = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            names.add(Bytes.of(bytes(in)));
        }
        return names;
    }

    public static byte[] bytes(DataInputStream in) throws IOException {
        return in.readNBytes(in.readInt());
    }

    public static String text(DataInputStream in) throws IOException {
        return new String(bytes(in), StandardCharsets.UTF_8);
    }

    /** In the order in which they were written. */
    public static Map<String, String> texts(DataInputStream in) throws IOException {
        Map<String, String> texts = new LinkedHashMap<>();
        for (int left = in.readInt(); left > 0; left--) {
            texts.put(text(in), text(in));
        }
        return texts;
    }

    static void writeRuns(DataOutputStream out, List<RunId> runs) throws IOException {
        out.writeInt(runs.size());
        for (RunId run : runs) {
            out.writeLong(run.high());
            out.writeLong(run.low());
        }
    }

    static List<RunId> runs(DataInputStream in) throws IOException {
        List<RunId> runs = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            runs.add(new RunId(in.readLong(), in.readLong()));
        }
        return runs;
    }

    /** Reads numbers of groups up to the end of a request. */
    static List<Integer> groups(DataInputStream in) throws IOException {
        List<Integer> groups = new ArrayList<>();
        while (in.available() > 0) {
            groups.add(in.readInt());
        }
        return groups;
    }
}
