package io.synap.server.cluster.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.engine.EngineOptions;
import io.synap.engine.Shard;
import io.synap.engine.StorageEngine;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandSpec.ResourceArgument;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.protocol.state.ShardPlacement;
import io.synap.replication.replica.ClientPorts;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.command.CommandShards;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.MemberLinks;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.testkit.TestCluster;
import io.synap.server.transport.http.HttpRoutingProbe;
import io.synap.server.transport.resp.RespRoutingProbe;
import io.synap.server.transport.websocket.WebSocketRoutingProbe;
import java.io.IOException;
import java.lang.ref.Reference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Compares the routing and retry decisions for every descriptor, role and transport with a committed table. */
final class RoutingTableTest {
    private static final Path TABLE = Path.of("src/test/resources/routing-table.txt");
    private static final String LEGEND = """
        Where each command runs, and whether a member retries it after losing the leader. RoutingTableTest generates this file.
        Commands with the same decisions share a block. Its rows are kinds of sessions, and its columns are roles:

        single     a server outside a cluster        leader     the Raft leader, with cluster.reads=member
        follower   with cluster.reads=leader         reader     a follower with cluster.reads=member
        isolated   a reader without leader contact   loading    a reader that is loading its data
        unlinked   a reader without member links

        "-" is unrouted: the command runs here if the role allows it. See RequestRoute for the other routes.
        A RESP cell is a RespRequestRouting.Kind; "*" means that the command needs the leader unless its kind lets it run here.
        "sent to" says which leader a follower chooses: the "owner" of the shard, or its "own". The names of the request are
        "foreign" (in another group), "spanning" (in two groups), or "unknown" (missing); "relay" has foreign names on a relay.
        Without that row, the own leader always gets the request, and executes it or returns it with its shard.
        WebSocket retries are the limits without/with a later write to the same shard in flight.
        """;

    /** The Redis requests whose routes depend on their arguments. */
    private static final List<String> REDIS_FORMS =
            List.of("ACL SETUSER", "CLIENT LIST", "CLIENT TRACKING ON", "XREAD BLOCK 0 STREAMS");

    private enum Role {
        SINGLE,
        LEADER,
        FOLLOWER,
        READER,
        ISOLATED,
        LOADING,
        UNLINKED
    }

    private record Links(boolean isEnabled, boolean isCutOff, CompletableFuture<Long> fence)
            implements MemberLinks.Client {}

    private final Map<Role, DataNode> nodes = new EnumMap<>(Role.class);
    private final DataNode router = newShardedFollower(FeatureLevel.RETURNED_REQUESTS);
    private final DataNode relay = newShardedFollower(FeatureLevel.MIN);

    @AfterEach
    void closeEngines() {
        nodes.values().forEach(node -> node.engine().close());
        router.engine().close();
        relay.engine().close();
    }

    @Test
    void decisionsMatchTheCommittedTable() throws IOException {
        List<String> names = CommandCatalogue.ALL.stream()
                .filter(command -> command.isCallableByName()
                        || command.redisName().isEmpty()
                        || !command.routes().isEmpty())
                .map(CommandSpec::name)
                .toList();
        Stream<String> redisNames =
                CommandCatalogue.ALL.stream().map(CommandSpec::redisName).filter(name -> !name.isEmpty());
        String table = LEGEND
                + section("HTTP", names.stream(), this::http)
                + section("WebSocket", names.stream(), this::webSocket)
                + section("RESP", Stream.concat(redisNames, REDIS_FORMS.stream()), this::resp);
        if (Boolean.getBoolean("synap.regenerate")) {
            Files.writeString(TABLE, table);
        }
        assertThat(TABLE)
                .as("after an intended change, run './synap test RoutingTableTest -Dsynap.regenerate=true'")
                .hasContent(table);
    }

    /** A follower finds the name of a REST request by the name of its path variable. */
    @Test
    void pathVariablesOfEveryRouteIncludeItsName() {
        Map<String, Boolean> hasNameByRoute = new TreeMap<>();
        for (CommandSpec command : CommandCatalogue.ALL) {
            List<ResourceArgument> names = CommandShards.nameArguments(command);
            // The routes of consumer groups go to the follower's own leader.
            if (names.size() == 1
                    && hasOneName(command)
                    && command.family() != CommandFamily.GROUP
                    && !destinations(command).isEmpty()) {
                command.routes().stream()
                        .filter(route -> !route.pathVariableNames().isEmpty())
                        .forEach(route -> hasNameByRoute.put(
                                route.method() + " " + route.template(),
                                route.pathVariableNames()
                                        .contains(names.getFirst().argument())));
            }
        }

        assertThat(hasNameByRoute)
                .allSatisfy((route, hasName) -> assertThat(hasName).as(route).isTrue());
        for (String type : List.of("hashes", "lists", "sets", "sorted-sets")) {
            assertThat(hasNameByRoute.keySet()).anyMatch(name -> name.contains("/api/v1/" + type + "/"));
        }
    }

    private static boolean hasOneName(CommandSpec command) {
        return payload(command, List.of("a", "b")).equals(payload(command, List.of("a", "c")));
    }

    private String http(String name) {
        CommandSpec command = CommandCatalogue.get(name);
        return block(
                        HttpRoutingProbe.Session.values(),
                        (node, session) -> HttpRoutingProbe.route(node, session, command),
                        HttpRoutingProbe.retry(command))
                + destinations(command);
    }

    private String webSocket(String name) {
        CommandSpec command = CommandCatalogue.get(name);
        return block(
                        WebSocketRoutingProbe.Session.values(),
                        (node, session) -> WebSocketRoutingProbe.route(node, session, command),
                        WebSocketRoutingProbe.retry(command))
                + destinations(command);
    }

    private String destinations(CommandSpec command) {
        List<String> cells = List.of(
                "foreign " + destination(router, command, List.of("{far}a", "{far}b")),
                "spanning " + destination(router, command, List.of("{far}a", "{near}b")),
                "unknown " + destination(router, command, List.of()),
                "relay " + destination(relay, command, List.of("{far}a", "{far}b")));
        String row = cells.stream()
                .filter(cell -> !(hasOneName(command) && cell.startsWith("spanning")))
                .collect(Collectors.joining(", "));
        return row.contains("owner") ? pad("sent to") + row + "\n" : "";
    }

    private static String destination(DataNode node, CommandSpec command, List<String> names) {
        JsonObjectReader payload = JsonObjectReader.of(payload(command, names));
        int shard = LeaderForwardingPolicy.routingShard(
                node, command, payload, CommandShards.of(command, payload), ClientIdentity.OPEN);
        return LeaderForwardingPolicy.destination(node, shard) == ShardGroupTopology.OWN ? "own" : "owner";
    }

    /** Returns a payload with two names, as far as the command has room for them, or with none. */
    private static ObjectNode payload(CommandSpec command, List<String> names) {
        ObjectNode payload = JsonNodeFactory.instance.objectNode();
        if (names.isEmpty()) {
            return payload;
        }
        if (command.name().startsWith("redis.call")) {
            names.forEach(payload.putArray("args").add("MGET")::add);
        } else if (command.name().equals("transaction.run")) {
            ArrayNode steps = payload.putArray("commands");
            names.forEach(name -> steps.addObject()
                    .put("command", "kv.get")
                    .putObject("payload")
                    .put("key", name));
        } else if (command.family() == CommandFamily.JOB) {
            payload.put("type", names.getFirst());
        }
        List<ResourceArgument> arguments = CommandShards.nameArguments(command);
        for (ResourceArgument argument : arguments) {
            if (argument.field().type().kind().equals(JsonType.STRING.kind())) {
                payload.put(argument.argument(), names.get(argument.equals(arguments.getFirst()) ? 0 : 1));
            } else {
                names.forEach(payload.putArray(argument.argument())::add);
            }
        }
        return payload;
    }

    /** Returns a follower of group 1 that knows group 2 as the owner of the names with the hash tag "far". */
    private static DataNode newShardedFollower(int featureLevel) {
        DataNode node = newNode(Role.FOLLOWER);
        node.featureLevel().watch(featureLevel, _ -> {});
        node.groups().setGroups(1, List.of(2), "");
        node.groups().setLeader(2, new Server("m1", "127.0.0.1", new ClientPorts(1, 1), "token").withGroup(2));
        OperationBatch batch = new OperationBatch();
        batch.add(new ShardControlOperation.SetPlacement(new ShardPlacement(ShardPlacement.State.AWAY, 2, 1)));
        Shard shard = node.engine().shard(TestCluster.shardOf("far"));
        shard.lock();
        try {
            shard.apply(batch.operation(0), 1, new OperationOutcome(), ShardAccessor.noSink());
        } finally {
            shard.unlock();
            Reference.reachabilityFence(batch);
        }
        return node;
    }

    private String resp(String request) {
        RespRoutingProbe probe = new RespRoutingProbe(request);
        return block(RespRoutingProbe.Session.values(), probe::route, probe.retry());
    }

    private static String section(String transport, Stream<String> commands, Function<String, String> decisions) {
        StringBuilder text = new StringBuilder();
        commands.sorted()
                .collect(Collectors.groupingBy(decisions, LinkedHashMap::new, Collectors.joining(", ")))
                .forEach((block, names) -> text.append('\n')
                        .append(row(transport, Role::name))
                        .append(block)
                        .append(names.replaceAll("(.{1,130})(?:, |$)", "    $1\n")));
        return text.toString();
    }

    private <S extends Enum<S>> String block(S[] sessions, BiFunction<DataNode, S, String> route, String retry) {
        return Arrays.stream(sessions)
                .map(session -> row(
                        session.name().toLowerCase(Locale.ROOT),
                        role -> route.apply(nodes.computeIfAbsent(role, RoutingTableTest::newNode), session)))
                .collect(Collectors.joining("", "", pad("retry") + retry + "\n"));
    }

    private static String row(String label, Function<Role, String> cell) {
        return pad(label)
                + Arrays.stream(Role.values())
                        .map(cell)
                        .map(RoutingTableTest::pad)
                        .collect(Collectors.joining())
                        .stripTrailing()
                + "\n";
    }

    private static String pad(String cell) {
        return cell + " ".repeat(16 - cell.length());
    }

    private static DataNode newNode(Role role) {
        StorageEngine engine = new StorageEngine(new EngineOptions(1, LruLfuMode.NONE, 1024));
        DataMemoryBudget budget = new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION);
        DataNode node = new DataNode(engine, null, budget, Clock.systemUTC(), new SplittableRandom(1));
        if (role == Role.SINGLE) {
            return node;
        }
        LeaderTracker tracker = new LeaderTracker("n1", new SecureRandom(), System::nanoTime);
        tracker.setStalenessSource(() -> role == Role.ISOLATED ? Long.MAX_VALUE : 0);
        tracker.links().start(() -> new Links(role != Role.UNLINKED, /* isCutOff= */ false, new CompletableFuture<>()));
        tracker.links().setServesReads(role != Role.FOLLOWER);
        node.setLeaderTracker(tracker);
        if (role != Role.LEADER) {
            node.changeRole(role == Role.LOADING ? ReplicationRole.LOADING : ReplicationRole.REPLICA);
        }
        return node;
    }
}
