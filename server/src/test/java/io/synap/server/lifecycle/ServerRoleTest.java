package io.synap.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.wire.Arguments;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Field;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.NewEvent;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.protocol.oplog.SystemRecordOperation;
import io.synap.replication.log.WalRecordBuilder;
import io.synap.server.Eventually;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests which commands a full server accepts and rejects in each replication role. */
@Timeout(120)
final class ServerRoleTest {
    /** Commands that change the role. Other tests cover them. */
    private static final Set<String> CHANGE_ROLE =
            Set.of("REPLICAOF", "SLAVEOF", "replication.follow", "replication.promote", "replication.promote_group");

    private static final String READ_ONLY = "You can't write against a read only replica; the primary is 10.0.0.1:6379";
    private static final String STARTING = "Synap is loading the dataset in memory";

    @TempDir
    Path folder;

    /** A primary that never answers, so that only the test changes the role of its replicas. */
    private ServerSocket silent;

    @BeforeEach
    void listen() throws IOException {
        silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    }

    @AfterEach
    void close() throws IOException {
        silent.close();
    }

    private TestServer start(String... sets) throws IOException {
        List<String> all = new ArrayList<>(List.of(
                "persistence.dir=" + folder.resolve("data" + sets.length),
                "http.port=0",
                "resp.port=0",
                "replication.port=0"));
        all.addAll(List.of(sets));
        return TestServer.start(SynapConfig.load(null, Map.of(), all));
    }

    /** A server that waits for the data of its primary. */
    private TestServer startLoading(String... sets) throws IOException {
        String[] all = Arrays.copyOf(sets, sets.length + 1);
        all[sets.length] = "replication.follow=127.0.0.1:" + silent.getLocalPort();
        TestServer server = start(all);
        server.node().setPrimaryAddress("10.0.0.1:6379");
        return server;
    }

    private TestServer startReplica(String... sets) throws IOException {
        TestServer server = startLoading(sets);
        server.node().changeRole(ReplicationRole.REPLICA);
        return server;
    }

    private static long operations(TestServer server) {
        return IntStream.range(0, HashSlots.SHARDS)
                .mapToLong(server.engine()::sequence)
                .sum();
    }

    /** The error that a command must have because of the role; empty if it must have none. */
    private static String expected(ReplicationRole role, CommandSpec command) {
        return switch (role) {
            case PRIMARY -> "";
            case REPLICA -> command.writes() ? READ_ONLY : "";
            case LOADING -> command.needsData() ? STARTING : "";
        };
    }

    private static boolean isRight(String expected, String answer) {
        return expected.isEmpty()
                ? !answer.matches("(?s).*(READ_?ONLY|LOADING|STARTING).*")
                : answer.contains(expected);
    }

    @Test
    void everyTransportRejectsCommandsNotAllowedInTheCurrentRole() throws Exception {
        List<String> wrong = new ArrayList<>();
        TestServer server = startLoading();
        try (Closeable _ = server::close) {
            for (ReplicationRole role :
                    List.of(ReplicationRole.LOADING, ReplicationRole.REPLICA, ReplicationRole.PRIMARY)) {
                if (role != ReplicationRole.LOADING) {
                    server.node().changeRole(role);
                }
                for (CommandSpec spec : CommandCatalogue.ALL) {
                    if (!spec.redisName().isEmpty() && !CHANGE_ROLE.contains(spec.redisName())) {
                        String answer = overRedis(server, spec);
                        if (!isRight(expected(role, spec), answer)) {
                            wrong.add(role + " " + spec.redisName() + " -> " + answer);
                        }
                    }
                }
                String http = server.httpAddress();
                try (SynapClient remote = SynapClient.connect(http);
                        SynapClient embedded = SynapClient.over(server.transport(), new ClientOptions())) {
                    for (SynapClient client : List.of(remote, embedded)) {
                        askCommands(client, role, wrong);
                    }
                }
                assertThat(operations(server) == 0).isEqualTo(role != ReplicationRole.PRIMARY);
            }
        }
        assertThat(wrong).isEmpty();
    }

    private static String overRedis(TestServer server, CommandSpec spec) throws IOException {
        String[] request = new String[Math.max(2, Math.abs(spec.arity()))];
        Arrays.fill(request, "1");
        request[0] = spec.redisName();
        try (RespClient client = new RespClient(server.respPort())) {
            return String.valueOf(
                    client.call(spec.acceptsArgumentCount(request.length) ? request : new String[] {request[0]}));
        }
    }

    private static void askCommands(SynapClient client, ReplicationRole role, List<String> wrong) throws Exception {
        for (CommandSpec spec : CommandCatalogue.ALL) {
            if (spec.isCallableByName() && !CHANGE_ROLE.contains(spec.name())) {
                String answer = client.command(spec.name(), new Arguments())
                        .handle((result, failure) -> String.valueOf(failure))
                        .toCompletableFuture()
                        .get(20, TimeUnit.SECONDS);
                if (!isRight(expected(role, spec), answer)) {
                    wrong.add(role + " " + spec.name() + " -> " + answer);
                }
            }
        }
    }

    /** Some commands write only with certain subcommands or arguments. */
    @Test
    void replicaRejectsCommandsWhoseSubcommandOrArgumentsMakeThemWrites() throws Exception {
        TestServer server = startReplica();
        try (Closeable _ = server::close;
                RespClient client = new RespClient(server.respPort());
                SynapClient embedded = SynapClient.over(server.transport(), new ClientOptions())) {
            assertThat(client.call("SPUBLISH", "channel", "message")).isEqualTo(0L);
            for (String line : List.of("SPUBLISH room event data", "ACL SETUSER ann on >password1", "GETEX key")) {
                assertThat(client.call(line.split(" ", -1))).asString().contains("READONLY " + READ_ONLY);
            }
            Arguments create = new Arguments().text("room", "room").flag("create", true);
            assertThat(embedded.command("stream.subscribe", create))
                    .failsWithin(20, TimeUnit.SECONDS)
                    .withThrowableThat()
                    .withMessageContaining(READ_ONLY);
            assertThat(operations(server)).isZero();
        }
    }

    @Test
    void readinessProbeReturns503WhileTheServerLoadsItsData() throws Exception {
        TestServer server = startLoading();
        try (Closeable _ = server::close;
                TestHttpClient http = new TestHttpClient()) {
            assertThat(http.ask(server, "GET /health").toString()).contains("\"ready\":false,\"reason\":\"loading\"");
            assertThat(http.ask(server, "GET /health/ready").get("http_status").intValue())
                    .isEqualTo(503);
            assertThat(http.ask(server, "GET /api/v1/info").has("server")).isTrue();
            assertThat(http.ask(server, "GET /metrics").textValue()).contains("synap_");
            server.node().changeRole(ReplicationRole.REPLICA);
            assertThat(http.ask(server, "GET /health").toString()).endsWith("\"ready\":true}");
        }
    }

    /** The setting makes the server one that other machines can reach. */
    @Test
    void replicaRejectsClientsUntilAccountsAreReplicated() throws Exception {
        TestServer primary = start();
        TestServer replica = startReplica("http.trusted_proxies=127.0.0.1");
        try (Closeable _ = primary::close;
                Closeable _ = replica::close;
                RespClient administrator = new RespClient(primary.respPort());
                RespClient client = new RespClient(replica.respPort())) {
            assertThat(client.call("GET", "key")).asString().contains("NOAUTH");
            assertThat(client.call("AUTH", "ann", "correct horse")).asString().contains("WRONGPASS");
            assertThat(administrator.call("ACL", "SETUSER", "ann", "on", ">correct horse", "~*", "+@all"))
                    .isEqualTo("OK");
            replay(primary, replica);
            Eventually.until(() -> replica.accounts().directory().user("ann") != null);
            assertThat(client.call("AUTH", "ann", "correct horse")).isEqualTo("OK");
            assertThat(client.call("GET", "key")).isNull();
            assertThat(client.call("SET", "key", "value")).asString().contains("READONLY");
        }
    }

    @Test
    void blockingReadOnReplicaIsWokenByReplicatedEvent() throws Exception {
        TestServer replica = startReplica();
        try (Closeable _ = replica::close;
                RespClient client = new RespClient(replica.respPort())) {
            Bytes room = Bytes.utf8("room");
            Settings settings = new Settings(null, null, null, null);
            replay(replica, room, new StreamOperation.Configure(room, Mode.CREATE, settings));
            client.send("XREAD", "BLOCK", "0", "STREAMS", "room", "$");
            client.flush();
            int shard = HashSlots.shardOf(room.toArray());
            Eventually.until(() -> replica.node().waiters().waiterCount(shard) == 1);
            NewEvent event = new NewEvent(
                    new EventId(EventId.Kind.AUTOMATIC, 0, 0),
                    List.of(new Field(Bytes.utf8("field"), Bytes.utf8("value"))));
            replay(replica, room, new StreamOperation.Append(room, false, Trim.NONE, List.of(event)));
            assertThat(client.receive()).asString().contains("[field, value]");
        }
    }

    /** Another server on the machine may hold the port, and most servers have no replicas. */
    @Test
    void serverStartsWhenReplicationPortIsInUse() throws Exception {
        TestServer server = start("replication.port=" + silent.getLocalPort());
        try (Closeable _ = server::close;
                RespClient client = new RespClient(server.respPort())) {
            assertThat(client.call("SET", "key", "value")).isEqualTo("OK");
        }
    }

    /** Applies the records of one server to another. */
    private static void replay(TestServer from, TestServer to) {
        from.node()
                .records()
                .all()
                .forEach((name, record) -> replay(
                        to,
                        record.name(),
                        new SystemRecordOperation.Put(
                                record.name(), record.value(), SystemRecordOperation.ANY_VERSION)));
    }

    /** Applies an operation as if a primary had sent it. */
    private static void replay(TestServer to, Bytes name, Operation sent) {
        OperationBatch batch = new OperationBatch();
        batch.add(sent);
        long operation = batch.operation(0);
        int shard = HashSlots.shardOf(name.toArray());
        DataNode node = to.node();
        node.replay(new WalRecordBuilder()
                .begin(node.time().now())
                .add(shard, node.engine().sequence(shard) + 1, operation, EncodedOperation.length(operation)));
    }
}
