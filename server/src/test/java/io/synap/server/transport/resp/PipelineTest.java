package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.testkit.TestSeed;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Long pipelines, as clients under load send them. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
class PipelineTest {
    private static final int ROUNDS = 300;

    @Test
    void randomPipelineRepliesMatchAHashMapModel() throws IOException {
        SplittableRandom random = new SplittableRandom(TestSeed.get());
        Map<String, String> model = new HashMap<>();
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            for (int round = 0; round < ROUNDS; round++) {
                StringBuilder requests = new StringBuilder();
                StringBuilder replies = new StringBuilder();
                for (int i = random.nextInt(1, 200); i > 0; i--) {
                    request(random, model, requests, replies);
                }
                int cut = random.nextInt(requests.length());
                client.send(requests.substring(0, cut));
                client.send(requests.substring(cut));
                assertThat(client.bytes(replies.length())).as("round %d", round).isEqualTo(replies.toString());
            }
        }
    }

    /** The collections are large enough for the prefetch of their members. */
    @Test
    void pipelineRepliesOnLargeCollectionsMatchAHashSetModel() throws IOException {
        SplittableRandom random = new SplittableRandom(TestSeed.get());
        Set<String> model = new HashSet<>();
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            for (int round = 0; round < 1_600; round++) {
                StringBuilder requests = new StringBuilder();
                StringBuilder replies = new StringBuilder();
                int types = random.nextInt(1, 4);
                for (int i = 0; i < 100; i++) {
                    int type = (round + random.nextInt(types)) % 3;
                    int number = random.nextInt(200_000);
                    String member = number == 0 ? "" : "m".repeat(number % 97 == 0 ? 500 : number % 3) + number;
                    boolean adds = random.nextInt(10) > 0;
                    List<String> request = switch (type) {
                        case 0 -> List.of(adds ? "SADD" : "SREM", "set", member);
                        case 1 -> adds ? List.of("HSET", "hash", member, "v") : List.of("HDEL", "hash", member);
                        default -> adds ? List.of("ZADD", "sorted", "1", member) : List.of("ZREM", "sorted", member);
                    };
                    requests.append(RawRespConnection.encode(request));
                    boolean changes = adds ? model.add(type + member) : model.remove(type + member);
                    replies.append(changes ? ":1\r\n" : ":0\r\n");
                }
                client.send(requests.toString());
                assertThat(client.bytes(replies.length())).as("round %d", round).isEqualTo(replies.toString());
            }
        }
    }

    private static void request(
            SplittableRandom random, Map<String, String> model, StringBuilder requests, StringBuilder replies) {
        String key = "key:" + random.nextInt(40);
        switch (random.nextInt(11)) {
            case 0, 1, 2 -> {
                String value = "v".repeat(random.nextInt(50) == 0 ? 20_000 : random.nextInt(200));
                requests.append(RawRespConnection.encode(List.of("SET", key, value)));
                model.put(key, value);
                replies.append("+OK\r\n");
            }
            case 3 -> {
                requests.append(RawRespConnection.encode(List.of("DEL", key)));
                replies.append(model.remove(key) == null ? ":0\r\n" : ":1\r\n");
            }
            case 4 -> {
                requests.append("GET ").append(key).append("\r\n");
                replies.append(bulk(model.get(key)));
            }
            case 5 -> {
                requests.append(RawRespConnection.encode(List.of("SET", key, "timed", "EX", "1000")));
                model.put(key, "timed");
                replies.append("+OK\r\n");
            }
            case 6 -> {
                int times = random.nextInt(1, 20);
                requests.append(RawRespConnection.encode(List.of(("exists" + (" " + key).repeat(times)).split(" "))));
                replies.append(':').append(model.containsKey(key) ? times : 0).append("\r\n");
            }
            case 7 -> {
                requests.append(RawRespConnection.encode(List.of("STRLEN")));
                replies.append("-ERR wrong number of arguments for 'strlen' command\r\n");
            }
            default -> {
                requests.append(RawRespConnection.encode(List.of("GET", key)));
                replies.append(bulk(model.get(key)));
            }
        }
    }

    private static String bulk(@Nullable String value) {
        return value == null ? "$-1\r\n" : "$" + value.length() + "\r\n" + value + "\r\n";
    }
}
