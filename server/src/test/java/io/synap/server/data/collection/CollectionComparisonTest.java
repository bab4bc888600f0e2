package io.synap.server.data.collection;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.command.CommandSpec;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.transport.resp.RedisComparisonFixture;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares hash, set and list replies with Redis, and hash field TTL replies with Valkey. */
@Tag("ci")
class CollectionComparisonTest {
    private static final int STEPS = 1200;

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void repliesToFixedSequencesOfHashSetAndListCommandsMatchRedis(int version) throws IOException {
        for (String family : List.of("hashes", "sets", "lists")) {
            try (RedisComparisonFixture peers = RedisComparisonFixture.redis(version)) {
                peers.play("/resp/comparison-" + family + ".txt");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void hashFieldTtlRepliesMatchValkey(int version) throws IOException {
        try (RedisComparisonFixture peers = RedisComparisonFixture.valkey(version)) {
            peers.play("/resp/comparison-field-deadlines.txt");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void valkeySpecificCommandRepliesMatchValkey(int version) throws IOException {
        try (RedisComparisonFixture peers = RedisComparisonFixture.valkey(version)) {
            peers.play("/resp/comparison-valkey.txt");
            String large = "v".repeat(150_000);
            peers.same("SET", "large", large + "a");
            peers.same("DELIFEQ", "large", large + "b");
            peers.same("SET", "large", "b", "IFEQ", large + "b", "GET");
            assertThat(peers.same("DELIFEQ", "large", large + "a")).isEqualTo(":1\r\n");
        }
    }

    @Test
    void wrongTypeAndArityErrorsMatchRedis() throws IOException {
        try (RedisComparisonFixture peers = RedisComparisonFixture.redis(2)) {
            peers.same("SET", "1", "string");
            for (CommandSpec spec : CommandCatalogue.ALL) {
                boolean isOurs =
                        Set.of("hash", "set", "list").contains(spec.family().docsGroup());
                if (isOurs
                        && peers.theirs()
                                .call("COMMAND", "INFO", spec.redisName())
                                .startsWith("*1\r\n*")) {
                    String[] command = new String[Math.abs(spec.arity())];
                    Arrays.fill(command, "1");
                    command[0] = spec.redisName();
                    assertThat(peers.same(command)).startsWith("-");
                    assertThat(peers.same(Arrays.copyOf(command, command.length - 1)))
                            .contains("wrong number");
                }
            }
        }
    }

    @Test
    void randomHashCommandsMatchRedis() throws IOException {
        history(RedisComparisonFixture.redis(2), """
            HSET k pairs|HSET k m m|HSETNX k m m|HDEL k members|HDEL k m|HINCRBY k m i|HGET k m|HMGET k m m m|HSTRLEN k m|\
            HLEN k|~2 HGETALL k|~ HKEYS k|~ HVALS k|HEXISTS k m\
            """);
    }

    @Test
    void randomHashFieldTtlCommandsMatchValkey() throws IOException {
        history(RedisComparisonFixture.valkey(3), """
            HSET k pairs|HDEL k members|HSETEX k PXAT t FIELDS 2 m m m m|HSETEX k FXX KEEPTTL FIELDS 1 m m|HINCRBY k m i|\
            HPEXPIREAT k t FIELDS 3 m m m|HPEXPIREAT k t NX FIELDS 2 m m|HPEXPIREAT k t GT FIELDS 2 m m|HPERSIST k FIELDS 2 m m|\
            HPEXPIREAT k t LT FIELDS 2 m m|HGETEX k PXAT t FIELDS 2 m m|HGETDEL k FIELDS 2 m m|HPEXPIRETIME k FIELDS 4 m m m m|\
            HLEN k|~2 HGETALL k\
            """);
    }

    @Test
    void randomSetCommandsMatchRedis() throws IOException {
        history(RedisComparisonFixture.redis(3), """
            SADD k members|SADD k members|SADD k m|SREM k members|SREM k m|SMOVE k k m|SMISMEMBER k m m m|SCARD k|~ SMEMBERS k|\
            ~ SINTER k k|~ SUNION k k k|~ SDIFF k k k|SINTERSTORE k k k|SUNIONSTORE k k k|SDIFFSTORE k k k|SINTERCARD 2 k k LIMIT i\
            """);
    }

    @Test
    void randomListCommandsMatchRedis() throws IOException {
        history(RedisComparisonFixture.redis(2), """
            LPUSH k members|RPUSH k members|RPUSHX k m|LPOP k|RPOP k i|LMPOP 2 k k LEFT COUNT i|LMOVE k k LEFT RIGHT|RPOPLPUSH k k|\
            LINDEX k i|LSET k i m|LRANGE k i i|LRANGE k 0 -1|LTRIM k i i|LREM k i m|LINSERT k BEFORE m m|LINSERT k AFTER m m|\
            LPOS k m RANK i|LPOS k m COUNT i MAXLEN i|LLEN k\
            """);
    }

    /** Compares random commands. In their forms, k is a key, m a member, i an integer, t a time; the collections grow and shrink. */
    private static void history(RedisComparisonFixture peers, String forms) throws IOException {
        try (peers) {
            SplittableRandom random = peers.random();
            String[] all = forms.split("\\|", -1);
            for (int step = 0; step < STEPS; step++) {
                List<String> command = new ArrayList<>();
                for (String word : all[random.nextInt(all.length)].split(" ", -1)) {
                    command.addAll(arguments(word, random));
                }
                if (step % 200 == 199) {
                    peers.same("DEL", "k0", "k1");
                } else if (command.getFirst().startsWith("~")) {
                    peers.same(
                            RedisComparisonFixture.unordered(
                                    command.removeFirst().length()),
                            command.toArray(String[]::new));
                } else {
                    peers.same(command.toArray(String[]::new));
                }
            }
        }
    }

    private static List<String> arguments(String word, SplittableRandom random) {
        int many = 1 + random.nextInt(random.nextInt(4) == 0 ? 700 : 5);
        return switch (word) {
            case "k" -> List.of("k" + random.nextInt(3));
            case "m" -> List.of(member(random));
            case "i" -> List.of("" + (random.nextInt(many + 2) - random.nextInt(many + 1)));
            case "t" -> List.of("" + (random.nextInt(8) == 0 ? 1 : 9_000_000_000_000L + random.nextInt(4)));
            case "members" -> Stream.generate(() -> member(random)).limit(many).toList();
            case "pairs" ->
                Stream.generate(() -> member(random)).limit(2L * many).toList();
            default -> List.of(word);
        };
    }

    private static String member(SplittableRandom random) {
        int number = random.nextInt(random.nextBoolean() ? 12 : 3000);
        return number % 500 == 499 ? "long".repeat(number) : number % 7 == 6 ? "m" + number : "" + number;
    }
}
