package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.HashSlots;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.server.control.account.AccountFixture;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.security.PermissionGrant;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The write flag, the permissions and the key positions of each Redis command agree with what its handler does to the shards. */
@Timeout(60)
final class CommandAccessTest {
    /** A consumer needs only {@code read}. */
    private static final Set<String> CONSUMING = Set.of(
            "XREADGROUP",
            "XACK",
            "XCLAIM",
            "XAUTOCLAIM",
            "QRECEIVE",
            "QCONSUME",
            "QACK",
            "QNACK",
            "QREJECT",
            "QEXTEND");

    private static final AccountFixture ACCOUNTS = AccountFixture.withAdministrator();
    private static final RespTestServer SERVER = RespTestServer.with(new AccessControl(ACCOUNTS.accounts, List.of()));
    private static final String ADMIN = key("admin");
    private static final String READER = key("read");

    private final List<RawRespConnection> connections = new ArrayList<>();
    private final RawRespConnection admin = connect(ADMIN);
    private final Map<String, String> placeholders = new HashMap<>();
    private final List<String> wrong = new ArrayList<>();
    private boolean isDataIntact;

    /** @param changed the shards whose sequence has grown */
    private record Result(String reply, List<Integer> changed) {
        boolean isRefused() {
            return reply.startsWith("-NOPERM") && changed.isEmpty();
        }
    }

    CommandAccessTest() throws IOException {}

    @AfterEach
    void nothingWasWrong() throws IOException {
        for (RawRespConnection each : connections) {
            each.close();
        }
        assertThat(wrong).isEmpty();
    }

    @AfterAll
    static void stop() {
        SERVER.close();
        ACCOUNTS.close();
    }

    @Test
    void everyWriteOrKeyedCommandHasASampleRequestForThePermissionTests() throws IOException {
        List<String> sampled =
                RespCommandSamples.all().stream().map(List::getFirst).toList();

        assertThat(redisCommands()
                        .filter(spec ->
                                spec.writes() || (spec.keys().hasKeys() && spec.family() != CommandFamily.SCRIPT))
                        .map(CommandSpec::redisName)
                        .filter(name -> !sampled.contains(name)))
                .isEmpty();
    }

    @Test
    void readCommandsModifyNothingAndWriteCommandsModifyOnlyTheShardsOfTheirKeys() throws IOException {
        for (List<String> sample : RespCommandSamples.all()) {
            List<String> names =
                    sample.stream().filter(CommandAccessTest::isName).toList();
            Result result = run(admin, sample);
            expect(!result.reply.startsWith("-") && result.changed.isEmpty() != writes(sample), sample, result);
            expect(names.isEmpty() || shardsOf(names).containsAll(result.changed), sample, result);
            if (!names.isEmpty() && !sample.getFirst().equals("SPUBLISH")) {
                Result declared = run(admin, after(sample, "COMMAND", "GETKEYS"));
                expect(
                        declared.reply
                                .lines()
                                .filter(CommandAccessTest::isName)
                                .sorted()
                                .toList()
                                .equals(names.stream().sorted().toList()),
                        sample,
                        declared);
            }
        }
    }

    @Test
    void evalRoRejectsEveryWriteCommandAndModifiesNoData() throws IOException {
        for (List<String> sample : RespCommandSamples.all()) {
            Result result = run(admin, after(sample, "EVAL_RO", "return redis.call(unpack(ARGV))", "0"));
            expect(result.changed.isEmpty() && result.reply.contains("read-only") == writes(sample), sample, result);
        }
    }

    @Test
    void readPermissionAllowsReadsAndMessageConsumptionButNoOtherWrites() throws IOException {
        RawRespConnection reader = connect(READER);
        for (List<String> sample : RespCommandSamples.all()) {
            Result result = run(reader, sample);
            boolean isAllowed = !writes(sample) || CONSUMING.contains(sample.getFirst());
            expect(isAllowed ? !result.reply.startsWith("-") : result.isRefused(), sample, result);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"SET k:string v IFEQ secret", "SET k:string v GET", "DELIFEQ k:string secret"})
    void writeOnlyUserCannotCompareOrExchangeAValue(String command) throws IOException {
        List<String> request = List.of(command.split(" ", -1));

        Result result = run(connect(key("write")), request);

        expect(result.isRefused(), request, result);
    }

    @Test
    @Tag("nightly")
    void writeOnlyUserCannotReadOrCopyValues() throws IOException {
        RawRespConnection writer = connect(key("write", "configure"));
        for (List<String> sample : RespCommandSamples.all()) {
            Result result = run(writer, sample);
            boolean copies = sample.contains("k:new")
                    && !sample.contains("k:other")
                    && sample.stream().filter(CommandAccessTest::isName).count() > 1;
            expect((copies || !writes(sample)) ? result.isRefused() : !result.reply.contains("secret"), sample, result);
        }
    }

    @Test
    @Tag("nightly")
    void everyKeyArgumentIsPermissionChecked() throws IOException {
        RawRespConnection narrow = connect(ACCOUNTS.key(AccountFixture.granted("k:*"), 0));
        for (List<String> sample : RespCommandSamples.all()) {
            for (int i = 1; i < sample.size(); i++) {
                if (isName(sample.get(i))) {
                    List<String> foreign = new ArrayList<>(sample);
                    foreign.set(i, "foreign");
                    Result result = run(narrow, foreign);
                    expect(result.isRefused(), foreign, result);
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "stream:k:*, pubsub:*, SPUBLISH foreign event job",
        "stream:*, pubsub:k:*, SPUBLISH foreign event job",
        "stream:*, pubsub:k:*, SPUBLISH foreign job",
        "stream:*, pubsub:k:*, PUBLISH foreign job"
    })
    void transactionPopsNothingIfItAlsoContainsAnUnauthorizedPublish(String rooms, String channels, String publish)
            throws IOException {
        var grants = Stream.of("kv:*", rooms, channels)
                .map(names -> AccountFixture.grant(names, "read", "write"))
                .toList();
        RawRespConnection narrow = connect(ACCOUNTS.key(grants, 0));
        admin.call("DEL", "k:pending");
        admin.call("RPUSH", "k:pending", "job");
        narrow.call("MULTI");
        assertThat(narrow.call("LPOP", "k:pending")).isEqualTo("+QUEUED\r\n");
        assertThat(narrow.call("SPUBLISH", "k:room", "event", "job")).isEqualTo("+QUEUED\r\n");
        String refusal = narrow.call(publish.split(" ", -1));
        narrow.call("EXEC");

        assertThat(admin.call("LLEN", "k:pending")).isEqualTo(":1\r\n");
        assertThat(refusal).startsWith("-NOPERM");
    }

    /** Tries each command without a sample, with the subcommands that HELP lists and up to three numeric arguments. */
    @Test
    @Tag("nightly")
    @Timeout(300)
    void readOnlyUserCannotModifyDataThroughServerOrConnectionCommands() throws IOException {
        List<String> sampled =
                RespCommandSamples.all().stream().map(List::getFirst).toList();
        for (String name : redisCommands()
                .map(CommandSpec::redisName)
                .filter(each -> !sampled.contains(each))
                .toList()) {
            List<List<String>> starts = new ArrayList<>(List.of(List.of(name)));
            try (RawRespConnection reader = connect(READER)) {
                reader.call(name, "HELP")
                        .lines()
                        .filter(line -> line.matches("\\+[A-Z-]+"))
                        .forEach(line -> starts.add(List.of(name, line.substring(1))));
            }
            for (List<String> start : starts) {
                for (List<String> request = new ArrayList<>(start);
                        request.size() <= start.size() + 3;
                        request.add("1")) {
                    try (RawRespConnection reader = connect(READER)) {
                        Result result = run(reader, request);
                        expect(result.changed.isEmpty() && !result.reply.contains("internal error"), request, result);
                    }
                }
            }
        }
    }

    private void expect(boolean holds, List<String> request, Result result) {
        if (!holds) {
            wrong.add(request + ": " + result.toString().replace("\r\n", " "));
        }
    }

    /** SPUBLISH with three arguments appends to a room. */
    private static boolean writes(List<String> sample) {
        return sample.getFirst().equals("SPUBLISH")
                || redisCommands()
                        .anyMatch(spec -> spec.writes() && spec.redisName().equals(sample.getFirst()));
    }

    private static Stream<CommandSpec> redisCommands() {
        return CommandCatalogue.ALL.stream().filter(spec -> !spec.redisName().isEmpty());
    }

    private static boolean isName(String argument) {
        return argument.startsWith("k:");
    }

    private static List<Integer> shardsOf(List<String> names) {
        return names.stream()
                .map(name -> HashSlots.shardOf(name.getBytes(StandardCharsets.UTF_8)))
                .toList();
    }

    private static List<String> after(List<String> sample, String... first) {
        return Stream.concat(Stream.of(first), sample.stream()).toList();
    }

    private static String key(String... actions) {
        return ACCOUNTS.key(List.of(PermissionGrant.of("*", List.of(actions))), 0);
    }

    private RawRespConnection connect(String key) throws IOException {
        RawRespConnection client = new RawRespConnection(SERVER.port());
        connections.add(client);
        assertThat(client.call("AUTH", key)).isEqualTo("+OK\r\n");
        return client;
    }

    private Result run(RawRespConnection client, List<String> request) throws IOException {
        if (!isDataIntact) {
            placeholders.putAll(RespCommandSamples.restoreData(admin));
        }
        long[] before = sequences();
        String reply = client.call(request.stream()
                .map(each -> placeholders.getOrDefault(each, each))
                .toArray(String[]::new));
        long[] after = sequences();
        isDataIntact = Arrays.equals(before, after);
        return new Result(
                reply,
                IntStream.range(0, HashSlots.SHARDS)
                        .filter(i -> before[i] != after[i])
                        .boxed()
                        .toList());
    }

    private static long[] sequences() {
        return IntStream.range(0, HashSlots.SHARDS)
                .mapToObj(SERVER.node().engine()::shard)
                .mapToLong(shard -> {
                    shard.lock();
                    try {
                        return shard.sequence();
                    } finally {
                        shard.unlock();
                    }
                })
                .toArray();
    }
}
