package io.synap.bench.broker;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BufferedConnection;
import io.synap.bench.load.LoadRequestEncoder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;

/**
 * Pipelines of {@code IMap.set} and {@code IMap.get} with byte arrays. Each request goes to the member that owns its
 * key, as with Hazelcast's own client. Confined to one thread.
 */
final class HazelcastBenchClient extends KvBenchConnection {
    /** Message types of Hazelcast's client protocol: this and the next two constants. */
    private static final int SET = 0x010f00;

    private static final int GET = 0x010200;
    private static final int SIZE = 0x012a00;
    private static final long DEFAULT_TTL = -1;
    private static final byte[] MAP_NAME = BenchRespClient.ascii("bench");

    /** Hazelcast's serialization type id of {@code byte[]}. */
    private static final int BYTE_ARRAY = -12;
    /** A serialized array begins with a hash for its partition, its type, and its length. */
    private static final int ARRAY_HEAD_BYTES = 12;

    private static final int HASH_SEED = 0x01000193;

    private final UUID clientId = UUID.randomUUID();
    private final List<HazelcastMemberConnection> members = new ArrayList<>();
    /** For each partition, the index of its owner. */
    private final int[] owners;
    /** The number of outstanding replies per member. */
    private final int[] pending;

    HazelcastBenchClient(int port) throws IOException {
        try {
            int[] ownerPorts = connectMember(port);
            if (ownerPorts[0] == 0) {
                // Port 0 means that the partitions have no owners yet. Any request makes the cluster assign them, and a
                // second login then returns the owners.
                var _ = size();
                members.removeLast().close();
                ownerPorts = connectMember(port);
            }
            List<Integer> ports = new ArrayList<>(List.of(port));
            for (int other : ownerPorts) {
                if (!ports.contains(other)) {
                    ports.add(other);
                    var _ = connectMember(other);
                }
            }
            owners = Arrays.stream(ownerPorts).map(ports::indexOf).toArray();
            pending = new int[members.size()];
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Connects to a member, adds it to {@link #members}, and returns the port of each partition's owner. */
    private int[] connectMember(int port) throws IOException {
        members.add(new HazelcastMemberConnection(port));
        return members.getLast().authenticate(clientId);
    }

    @Override
    public void set(long[] keys, int count) throws IOException {
        exchange(SET, keys, count);
    }

    @Override
    public void get(long[] keys, int count) throws IOException {
        exchange(GET, keys, count);
    }

    /**
     * Sends one request for each of the first {@code count} key ids, and reads all replies. The correlation id of a
     * request is its index in {@code keys}, which lets a GET reply be checked against the expected value.
     */
    private void exchange(int type, long[] keys, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            writeRequest(type, i, keys[i]);
        }
        for (int i = 0; i < pending.length; i++) {
            if (pending[i] > 0) {
                members.get(i).send();
            }
        }
        for (int i = 0; i < pending.length; i++) {
            for (HazelcastMemberConnection member = members.get(i); pending[i] > 0; pending[i]--) {
                int fixedFieldBytes = member.readReplyHeader();
                BufferedConnection.skip(member.take(fixedFieldBytes), fixedFieldBytes);
                if (type == GET) {
                    int length = member.readFrameHeader();
                    ByteBuffer in = member.take(length);
                    requireValue(
                            keys[member.correlationId()],
                            in.array(),
                            in.arrayOffset() + in.position() + ARRAY_HEAD_BYTES,
                            length - ARRAY_HEAD_BYTES);
                    BufferedConnection.skip(in, length);
                }
            }
        }
    }

    private void writeRequest(int type, int correlationId, long keyId) {
        byte[] keyBytes = requests.keyBytes(keyId);
        int partition = partition(keyBytes, owners.length);
        HazelcastMemberConnection owner = members.get(owners[partition]);
        pending[owners[partition]]++;
        // The first field is the id of the thread, which matters only for locked keys.
        ByteBuffer out = owner.beginRequest(type, correlationId, partition, type == SET ? 2 * Long.BYTES : Long.BYTES)
                .putLong(1);
        if (type == SET) {
            out.putLong(DEFAULT_TTL);
        }
        owner.beginFrame(MAP_NAME.length, 0).put(MAP_NAME);
        writeByteArray(owner, keyBytes, type == SET ? 0 : HazelcastMemberConnection.LAST_FRAME_FLAG);
        if (type == SET) {
            writeByteArray(owner, requests.valueBytes(keyId), HazelcastMemberConnection.LAST_FRAME_FLAG);
        }
    }

    /** Frames are little-endian, but serialized objects are big-endian. */
    private static void writeByteArray(HazelcastMemberConnection to, byte[] array, int flags) {
        to.beginFrame(ARRAY_HEAD_BYTES + array.length, flags)
                .putInt(0)
                .putInt(Integer.reverseBytes(BYTE_ARRAY))
                .putInt(Integer.reverseBytes(array.length))
                .put(array);
    }

    /**
     * Computes the partition from the MurmurHash3 (x86, 32 bits) of the key's length and its
     * {@link LoadRequestEncoder#KEY_BYTES} bytes.
     */
    static int partition(byte[] key, int partitions) {
        ByteBuffer blocks = ByteBuffer.wrap(key).order(ByteOrder.LITTLE_ENDIAN);
        int hash = mix(HASH_SEED, Integer.reverseBytes(key.length));
        while (blocks.hasRemaining()) {
            hash = mix(hash, blocks.getInt());
        }
        hash ^= Integer.BYTES + key.length;
        hash = (hash ^ (hash >>> 16)) * 0x85ebca6b;
        hash = (hash ^ (hash >>> 13)) * 0xc2b2ae35;
        hash ^= hash >>> 16;
        return hash == Integer.MIN_VALUE ? 0 : Math.abs(hash) % partitions;
    }

    private static int mix(int hash, int block) {
        int scrambled = Integer.rotateLeft(block * 0xcc9e2d51, 15) * 0x1b873593;
        return Integer.rotateLeft(hash ^ scrambled, 13) * 5 + 0xe6546b64;
    }

    @Override
    public long size() throws IOException {
        HazelcastMemberConnection member = members.getFirst();
        var _ = member.beginRequest(SIZE, 0, HazelcastMemberConnection.NO_PARTITION, 0);
        member.beginFrame(MAP_NAME.length, HazelcastMemberConnection.LAST_FRAME_FLAG)
                .put(MAP_NAME);
        member.send();
        return member.take(member.readReplyHeader()).getInt();
    }

    @Override
    public void close() throws IOException {
        for (HazelcastMemberConnection member : members) {
            member.close();
        }
    }
}
