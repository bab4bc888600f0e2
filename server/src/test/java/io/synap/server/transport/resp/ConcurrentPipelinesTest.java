package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.testkit.TestSeed;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Pipelines of many clients on one event loop, with commands that are executed in slices. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
class ConcurrentPipelinesTest {
    private static final int CLIENTS = 6;
    private static final int ROUNDS = 12;
    private static final int KEYS = 4_000;

    /** A client with its own keys and a model of their expected values. */
    private static final class Pipelining implements Callable<Void> {
        private final int port;
        private final SplittableRandom random;
        private final String prefix;
        private final TreeMap<String, String> model = new TreeMap<>();
        private final StringBuilder requests = new StringBuilder();
        private final List<String> replies = new ArrayList<>();

        Pipelining(int port, int number, SplittableRandom random) {
            this.port = port;
            this.random = random;
            this.prefix = "c" + number + ":";
        }

        @Override
        public Void call() throws IOException {
            RawRespConnection client = new RawRespConnection(port);
            for (int round = 0; round < ROUNDS; round++) {
                add(random.nextInt(1, 12));
                send(client, requests.length());
                for (String expected : replies) {
                    String reply = client.reply();
                    assertThat(expected.startsWith("*k") ? sorted(reply) : reply)
                            .as("%s round %d", prefix, round)
                            .isEqualTo(expected);
                }
            }
            add(12);
            send(client, random.nextInt(requests.length()));
            if (random.nextBoolean()) {
                client.reset();
            } else {
                client.close();
            }
            return null;
        }

        private void send(RawRespConnection client, int length) throws IOException {
            int cut = random.nextInt(length + 1);
            client.send(requests.substring(0, cut));
            client.send(requests.substring(cut, length));
        }

        private void add(int count) {
            requests.setLength(0);
            replies.clear();
            for (int i = 0; i < count; i++) {
                add();
            }
        }

        private void add() {
            List<String> keys = keys(random.nextInt(3) == 0 ? KEYS : 20);
            switch (random.nextInt(7)) {
                case 0, 1 -> {
                    List<String> pairs = new ArrayList<>();
                    for (String key : keys) {
                        String value = Integer.toString(random.nextInt(100_000));
                        pairs.add(key);
                        pairs.add(value);
                        model.put(key, value);
                    }
                    expect("MSET", pairs, "+OK\r\n");
                }
                case 2 -> {
                    StringBuilder reply = new StringBuilder("*" + keys.size() + "\r\n");
                    keys.forEach(key -> reply.append(bulk(model.get(key))));
                    expect("MGET", keys, reply.toString());
                }
                case 3 -> {
                    long removed = keys.stream()
                            .filter(key -> model.remove(key) != null)
                            .count();
                    expect(random.nextBoolean() ? "UNLINK" : "DEL", keys, ":" + removed + "\r\n");
                }
                case 4 -> {
                    long present = keys.stream().filter(model::containsKey).count();
                    expect("EXISTS", keys, ":" + present + "\r\n");
                }
                case 5 -> expect("KEYS", List.of(prefix + "*"), "*k" + model.keySet());
                default -> expect("GET", keys.subList(0, 1), bulk(model.get(keys.getFirst())));
            }
        }

        private void expect(String command, List<String> arguments, String reply) {
            List<String> words = new ArrayList<>();
            words.add(command);
            words.addAll(arguments);
            requests.append(RawRespConnection.encode(words));
            replies.add(reply);
        }

        private List<String> keys(int most) {
            return random.ints(random.nextInt(1, most + 1), 0, KEYS)
                    .mapToObj(number -> prefix + number)
                    .toList();
        }

        private static String bulk(@Nullable String value) {
            return value == null ? "$-1\r\n" : "$" + value.length() + "\r\n" + value + "\r\n";
        }

        /** The keys of a reply to KEYS, which have no order. */
        private static String sorted(String reply) {
            String[] lines = reply.split("\r\n");
            return "*k"
                    + Arrays.stream(lines)
                            .skip(1)
                            .filter(line -> !line.startsWith("$"))
                            .sorted()
                            .toList();
        }
    }

    @Test
    void concurrentPipelinesGetOrderedRepliesAndLeakNoMemory() throws Exception {
        SplittableRandom random = new SplittableRandom(TestSeed.get());
        try (RespTestServer server = RespTestServer.onOneLoop();
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<Void>> clients = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                clients.add(threads.submit(new Pipelining(server.port(), i, random.split())));
            }
            for (Future<Void> client : clients) {
                client.get();
            }
            assertThat(server.bufferLimitsExceeded()).isZero();
            Eventually.until(() -> server.server().connectionCount() == 0);
            Eventually.until(() -> server.server().buffers().usedBytes() == 0);
            Eventually.until(() -> RequestHeapBudget.GLOBAL.reservedBytes() == 0);
        }
    }
}
