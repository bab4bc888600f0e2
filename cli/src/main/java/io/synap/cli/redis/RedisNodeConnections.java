package io.synap.cli.redis;

import io.synap.cli.command.ServerAddress;
import io.synap.cli.resp.CliRespConnection;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import io.synap.protocol.HashSlots;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;

/** The connections to a server, or to each primary of its cluster. Confined to one run. */
final class RedisNodeConnections implements AutoCloseable {

    /** The prefixes of errors that concern one command. After any other, the server cannot be used at present. */
    private static final Set<String> REFUSALS = Set.of("ERR", "NOPERM", "WRONGTYPE", "BUSYKEY", "LIMITREACHED");

    /** One server. */
    static final class Node {
        final CliRespConnection connection;
        private long database;

        private Node(CliRespConnection connection) {
            this.connection = connection;
        }

        /** No replies may be outstanding, unless the database is selected already. */
        void select(long wanted) {
            if (wanted != database) {
                var _ = connection.call("SELECT", wanted);
                database = wanted;
            }
        }

        /** Empty if the server refuses the command. */
        Optional<Value> ask(Object... words) {
            return unlessRefused(() -> connection.call(words));
        }
    }

    private final Map<ServerAddress, Node> nodes = new TreeMap<>(Comparator.comparing(ServerAddress::toString));
    private final Node[] bySlot = new Node[HashSlots.SLOTS];

    /** @param connect opens a connection and logs in */
    RedisNodeConnections(ServerAddress first, Function<ServerAddress, CliRespConnection> connect) {
        List<Value> ranges;
        // On a connection of its own, because a member does not forward the commands of a client that has asked for
        // slots.
        try (CliRespConnection asking = connect.apply(first)) {
            ranges = new Node(asking)
                    .ask("CLUSTER", "SLOTS")
                    .map(Value::elements)
                    .orElse(List.of());
        }
        boolean isSingle =
                ranges.stream().map(range -> primary(range, first)).distinct().count() < 2;
        try {
            for (Value range : isSingle ? List.<Value>of() : ranges) {
                Node node = nodes.computeIfAbsent(primary(range, first), address -> new Node(connect.apply(address)));
                List<Value> bounds = range.elements();
                Arrays.fill(
                        bySlot,
                        (int) bounds.get(0).integer(),
                        (int) bounds.get(1).integer() + 1,
                        node);
            }
            if (isSingle) {
                nodes.put(first, new Node(connect.apply(first)));
            }
        } catch (RuntimeException failed) {
            close();
            throw failed;
        }
    }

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
        } catch (SynapClientException failure) {
            if (!isRefusal(failure)) {
                throw failure;
            }
            return Optional.empty();
        }
    }

    /** In the order of their addresses. */
    Collection<Node> all() {
        return nodes.values();
    }

    Node first() {
        return nodes.values().iterator().next();
    }

    Node of(byte[] key) {
        Node node = nodes.size() == 1 ? null : bySlot[HashSlots.slotOf(key)];
        return node == null ? first() : node;
    }

    @Override
    public void close() {
        nodes.values().forEach(node -> node.connection.close());
    }
}
