package io.synap.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Numbered steps that write all types of keys. Each step is atomic, and has the same effect on every server. */
public final class AllKeyTypesWorkload {
    private static final long FUTURE_MILLIS = 4_000_000_000_000L;
    private static final int DATABASES = 2;
    private static final int KINDS = 6;
    private static final String SCRIPT = "redis.call('RPUSH', KEYS[1], ARGV[1]) redis.call('SELECT', 1) "
            + "return redis.call('HINCRBYFLOAT', KEYS[2], 'sum', 0.1)";

    private AllKeyTypesWorkload() {}

    /** Returns when the step is acknowledged. */
    public static void execute(RespClient client, long seed, int step) throws IOException {
        Random random = new Random(seed + step);
        List<String[]> commands = new ArrayList<>();
        commands.add(words("SELECT " + step / KINDS % DATABASES));
        switch (step % KINDS) {
            case 0 -> commands.add(new String[] {"FUNCTION", "LOAD", "REPLACE", library(step)});
            case 1 -> commands.add(words("FCALL add 2 called calls"));
            case 2 -> commands.add(new String[] {"EVAL", SCRIPT, "2", "steps", "sums", "step" + step});
            case 3 -> commands.add(words(step / KINDS % 3 == 2 ? "SWAPDB 0 1" : "ZINCRBY zset-large 0.1 m1"));
            default -> {
                commands.add(words("MULTI"));
                for (String line : transaction(random, step)) {
                    commands.add(words(line));
                }
                commands.add(words("EXEC"));
            }
        }
        for (String[] command : commands) {
            client.send(command);
        }
        client.flush();
        for (String[] command : commands) {
            assertThat(String.valueOf(client.receive()))
                    .as("%s of step %d", command[0], step)
                    .doesNotContain("ErrorReply");
        }
    }

    private static String library(int step) {
        return "#!lua name=steps\nredis.register_function('add', function(keys) redis.call('SADD', keys[1], " + step
                + ") return redis.call('INCR', keys[2]) end)";
    }

    private static List<String> transaction(Random random, int step) {
        boolean isLarge = step % KINDS == 4;
        String size = isLarge ? "large" : "small";
        int range = isLarge ? 3000 : 12;
        List<String> members = IntStream.range(0, isLarge ? 300 : 4)
                .mapToObj(each -> "m" + random.nextInt(range))
                .toList();
        String all = String.join(" ", members);
        String pairs = members.stream().map(each -> each + " " + step).collect(Collectors.joining(" "));
        String scored =
                members.stream().map(each -> random.nextDouble() + " " + each).collect(Collectors.joining(" "));
        // After a restart, the times that servers show can differ by some milliseconds. So they are compared in
        // seconds.
        long deadline = FUTURE_MILLIS + step * 1000L + 250;
        String lines = """
            HSET hash-# %2$s
            HPEXPIREAT hash-# %4$d FIELDS 1 %5$s
            HDEL hash-# %6$s
            RPUSH list-# %1$s
            LINSERT list-# BEFORE %5$s inserted
            LMOVE list-# moved LEFT RIGHT
            LREM list-# 2 %6$s
            LTRIM list-# -%7$d -1
            SADD set-# %1$s
            SMOVE set-# taken %6$s
            ZADD zset-# %3$s
            ZPOPMIN zset-# 2
            ZUNIONSTORE union-# 2 zset-# set-#
            COPY hash-# copy-# REPLACE
            PEXPIREAT copy-# %4$d
            SETBIT bitmap-# %8$d 1
            PFADD count-# %1$s
            XADD room %9$d-1 data %5$s
            RENAME room renamed
            PEXPIREAT renamed %4$d
            XADD renamed %9$d-2 data %6$s\
            """;
        return lines.replace("#", size)
                .formatted(
                        all,
                        pairs,
                        scored,
                        deadline,
                        members.getFirst(),
                        members.getLast(),
                        range,
                        random.nextInt(range * 300),
                        step)
                .lines()
                .toList();
    }

    private static String[] words(String line) {
        return line.split(" ", -1);
    }

    /** All that a server has, by database and key. */
    public static Map<String, String> read(RespClient client) throws IOException {
        Map<String, String> all = new TreeMap<>();
        all.put("functions", String.valueOf(client.call("FUNCTION", "LIST", "WITHCODE")));
        for (int database = 0; database < DATABASES; database++) {
            client.call("SELECT", Integer.toString(database));
            for (String key : sorted(client.call("KEYS", "*"))) {
                all.put(database + " " + key, client.call("EXPIRETIME", key) + " " + value(client, key));
            }
        }
        return all;
    }

    private static @Nullable Object value(RespClient client, String key) throws IOException {
        return switch (String.valueOf(client.call("TYPE", key))) {
            case "hash" -> {
                String fields = String.join(" ", sorted(client.call("HKEYS", key)));
                yield fields
                        + client.call(words("HMGET " + key + " " + fields))
                        + client.call(words("HEXPIRETIME " + key + " FIELDS " + words(fields).length + " " + fields));
            }
            case "list" -> client.call("LRANGE", key, "0", "-1");
            case "set" -> sorted(client.call("SMEMBERS", key));
            case "zset" -> client.call("ZRANGE", key, "0", "-1", "WITHSCORES");
            case "stream" -> client.call("XRANGE", key, "-", "+");
            default -> client.call("EVAL_RO", "return redis.sha1hex(redis.call('GET', KEYS[1]))", "1", key);
        };
    }

    private static List<String> sorted(@Nullable Object reply) {
        return ((List<?>) Objects.requireNonNull(reply))
                .stream().map(String::valueOf).sorted().toList();
    }
}
