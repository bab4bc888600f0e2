package io.synap.cli.redis;

import io.synap.cli.command.ServerAddress;
import io.synap.cli.resp.CliRespConnection;
import io.synap.client.error.SynapClientException;
import io.synap.client.room.RoomInfo;
import io.synap.client.wire.Value;
import io.synap.protocol.HashSlots;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The RESP connections to a Redis or Synap server, or to each primary of its cluster, with routing by hash slot. Synap
 * groups the hash slots into 64 shards. Confined to one run.
 */
final class RedisNodeConnections implements AutoCloseable {

    /**
     * The error codes that count as a refusal: only that command has failed, and the run can continue. Any other error
     * means that the server is unusable at present.
     */
    private static final Set<String> REFUSALS = Set.of("ERR", "NOPERM", "WRONGTYPE", "BUSYKEY", "LIMITREACHED");

    /** The prefixes of errors about a slot that the server does not serve. */
    private static final Set<String> NOT_SERVED = Set.of("MOVED", "ASK", "TRYAGAIN", "CLUSTERDOWN", "ERR");

    /** The number of logical databases in Synap. */
    static final int DATABASES = 16;

    private static final int PAGE_KEYS = 500;

    /** One server. */
    static final class Node {
        final ServerAddress address;
        final CliRespConnection connection;
        private long database;

        Node(ServerAddress address, CliRespConnection connection) {
            this.address = address;
            this.connection = connection;
        }

        /** Selects a database. No replies may be outstanding, unless it is already selected. */
        void select(long targetDatabase) {
            if (targetDatabase != database) {
                var _ = connection.call("SELECT", targetDatabase);
                database = targetDatabase;
            }
        }

        /** Sends SELECT if it is needed, and returns whether its reply is outstanding. */
        boolean sendSelect(long targetDatabase) {
            if (targetDatabase == database) {
                return false;
            }
            connection.send(List.of("SELECT", targetDatabase));
            database = targetDatabase;
            return true;
        }

        /** The fields of a section of INFO. */
        Map<String, String> info(String section) {
            Map<String, String> fields = new HashMap<>();
            connection.call("INFO", section).text().lines().forEach(line -> {
                int colon = line.indexOf(':');
                if (colon > 0) {
                    fields.put(line.substring(0, colon), line.substring(colon + 1));
                }
            });
            return fields;
        }

        /**
         * Scans all logical databases of a Synap node. The callback receives each page of keys and its database number,
         * while that database is selected.
         */
        void scan(ObjLongConsumer<List<byte[]>> pages, String... options) {
            for (long number = 0; number < DATABASES; number++) {
                select(number);
                String cursor = "0";
                do {
                    List<Object> command = new ArrayList<>(List.of("SCAN", cursor, "COUNT", PAGE_KEYS));
                    command.addAll(List.of(options));
                    List<Value> page = connection.call(command.toArray()).elements();
                    cursor = page.get(0).text();
                    pages.accept(
                            page.get(1).elements().stream()
                                    .map(LiveRedisImportSource::bytes)
                                    .toList(),
                            number);
                } while (!cursor.equals("0"));
            }
        }

        /**
         * Whether the key is a room (a stream) that Synap uses internally. The type is checked because other key types
         * may use the same name prefixes.
         */
        boolean isInternalRoom(byte[] name) {
            return RoomInfo.isInternal(new String(name, StandardCharsets.ISO_8859_1)) && isRoom(name);
        }

        /** Whether the key is a stream. Also true if the user may not read its type. */
        boolean isRoom(byte[] name) {
            return tryCall("TYPE", name).map(Value::text).orElse("stream").equals("stream");
        }

        private List<Value> slotRanges() {
            return tryCall("CLUSTER", "SLOTS").map(Value::elements).orElse(List.of());
        }

        /** Executes a command. Returns empty if the server refuses it. */
        Optional<Value> tryCall(Object... words) {
            return unlessRefused(() -> connection.call(words));
        }
    }

    private final Map<ServerAddress, Node> nodes = new TreeMap<>(Comparator.comparing(ServerAddress::toString));
    private final Node[] nodeBySlot = new Node[HashSlots.SLOTS];
    private final ServerAddress seed;

    /**
     * The slot ranges and their primaries at connection time, as strings for comparison; empty if CLUSTER SLOTS gave
     * none.
     */
    private final Set<String> initialSlotMap;

    /** The number of hash slots that the reply of CLUSTER SLOTS does not cover. */
    private final long unlistedSlots;

    /**
     * Discovers the primaries with CLUSTER SLOTS, and connects to each.
     *
     * @param first the seed node
     * @param connect opens a connection and logs in
     */
    RedisNodeConnections(ServerAddress first, Function<ServerAddress, CliRespConnection> connect) {
        List<Value> ranges;
        // Uses a separate connection, because a Synap node stops forwarding commands for a client that has sent CLUSTER
        // SLOTS.
        try (CliRespConnection discovery = connect.apply(first)) {
            ranges = new Node(first, discovery).slotRanges();
        }
        boolean hasSinglePrimary =
                ranges.stream().map(range -> primary(range, first)).distinct().count() < 2;
        seed = first;
        unlistedSlots = ranges.isEmpty()
                ? 0
                : HashSlots.SLOTS
                        - ranges.stream()
                                .map(Value::elements)
                                .mapToLong(range ->
                                        range.get(1).integer() - range.get(0).integer() + 1)
                                .sum();
        initialSlotMap = describeSlotMap(ranges, hasSinglePrimary);
        try {
            for (Value range : hasSinglePrimary ? List.<Value>of() : ranges) {
                Node node = nodes.computeIfAbsent(
                        primary(range, first), address -> new Node(address, connect.apply(address)));
                List<Value> bounds = range.elements();
                Arrays.fill(
                        nodeBySlot,
                        (int) bounds.get(0).integer(),
                        (int) bounds.get(1).integer() + 1,
                        node);
            }
            if (hasSinglePrimary) {
                nodes.put(first, new Node(first, connect.apply(first)));
            }
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    private Set<String> describeSlotMap(List<Value> ranges, boolean hasSinglePrimary) {
        return ranges.stream()
                .map(range -> range.elements().subList(0, 2) + (hasSinglePrimary ? "" : " " + primary(range, seed)))
                .collect(Collectors.toSet());
    }

    /**
     * Whether the slot ranges or their primaries have changed. After this call, a Synap node no longer forwards
     * commands on that connection.
     */
    boolean haveSlotsMoved(Node node) {
        return !initialSlotMap.isEmpty()
                && !initialSlotMap.equals(describeSlotMap(node.slotRanges(), nodes.size() == 1));
    }

    /**
     * Returns the reason why scanning these nodes would miss part of the cluster, or empty if all slots are covered.
     * SCAN does not report this, and CLUSTER SLOTS can be disabled or forbidden, so one key per shard is also probed.
     * No replies may be outstanding.
     */
    Optional<String> missingSlots() {
        if (unlistedSlots > 0) {
            return Optional.of(unlistedSlots + " hash slots have no reachable primary");
        }
        // A bit set with one bit for each of the 64 shards. Key names are generated until one has hashed to every
        // shard.
        long unprobedShards = -1L;
        for (int number = 0; unprobedShards != 0; number++) {
            byte[] key = ("synap-probe-" + number).getBytes(StandardCharsets.US_ASCII);
            long shardBit = 1L << HashSlots.shardOf(key);
            if ((unprobedShards & shardBit) == 0) {
                continue;
            }
            unprobedShards &= ~shardBit;
            try {
                var _ = nodeFor(key).connection.call("TYPE", key);
            } catch (SynapClientException e) {
                // Probing is impossible, so all slots are assumed to be covered.
                if (e.code().equals("NOPERM") || e.detail().contains("unknown command")) {
                    break;
                }
                if (!NOT_SERVED.contains(e.code())) {
                    throw e;
                }
                return Optional.of(
                        nodeFor(key).address + " does not serve all hash slots: " + e.code() + " " + e.detail());
            }
        }
        return Optional.empty();
    }

    /** Throws if there are {@link #missingSlots}. */
    void requireAllSlots() {
        missingSlots().ifPresent(reason -> {
            throw SynapClientException.ofServer("CLUSTERDOWN", "a shard has migrated or is unavailable: " + reason);
        });
    }

    /**
     * Returns the primary of a CLUSTER SLOTS entry, which has the form [first slot, last slot, [host, port, ...], ...].
     */
    private static ServerAddress primary(Value range, ServerAddress first) {
        List<Value> node = range.elements().get(2).elements();
        String host = node.get(0).textIfAny().filter(text -> !text.isEmpty()).orElse(first.host());
        return new ServerAddress(first.secure(), host, (int) node.get(1).integer());
    }

    static boolean isRefusal(SynapClientException failure) {
        return REFUSALS.contains(failure.code());
    }

    static Optional<Value> unlessRefused(Supplier<Value> reply) {
        try {
            return Optional.of(reply.get());
        } catch (SynapClientException e) {
            if (!isRefusal(e)) {
                throw e;
            }
            return Optional.empty();
        }
    }

    /** Returns all nodes, ordered by address. */
    Collection<Node> all() {
        return nodes.values();
    }

    Node first() {
        return nodes.values().iterator().next();
    }

    Node nodeFor(byte[] key) {
        Node node = nodes.size() == 1 ? null : nodeBySlot[HashSlots.slotOf(key)];
        return node == null ? first() : node;
    }

    @Override
    public void close() {
        nodes.values().forEach(node -> node.connection.close());
    }
}
