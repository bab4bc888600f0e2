package io.synap.bench.stall;

import io.synap.bench.load.BenchHttpClient;
import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BenchRespRequest;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.MeasurementException;
import io.synap.client.SynapClient;
import io.synap.client.wire.Arguments;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/**
 * A line of the script of {@link StallBenchmark}: {@code [TITLE |] [OPTION=N ...] COMMAND}. A step without a title is
 * not measured.
 *
 * <p>An item is one of the keys, members or messages of the data set. In a command, the words between literal {@code [}
 * and {@code ]} are repeated for each item, with its number in place of {@code #}. {@code $N} is the number of items,
 * {@code $HALF} half of it, and {@code $DUMP} the last reply of DUMP.
 *
 * <p>A command whose second word is a path is an HTTP request. A command with a dot in its name is sent over a
 * WebSocket; its arguments are {@code NAME=TEXT}, where commas separate list elements. All others use RESP. The
 * options:
 *
 * <ul>
 * <li>{@code share=N}: uses only 1/N of the items
 * <li>{@code batch=N}: sends one command per N items
 * <li>{@code until=N}: repeats the command until it returns at most N
 * </ul>
 */
record StallStep(String title, Map<String, Integer> options, List<String> words) {
    private static final int PIPELINED_ITEMS = 1_000;
    private static final Duration POLL_PAUSE = Duration.ofMillis(20);
    private static final Duration POLL_TIMEOUT = Duration.ofMinutes(1);

    static StallStep parse(String line) {
        int titleEnd = line.indexOf(" | ");
        List<String> words =
                List.of(line.substring(titleEnd < 0 ? 0 : titleEnd + 3).split(" "));
        Map<String, Integer> options = new HashMap<>();
        for (; words.getFirst().contains("="); words = words.subList(1, words.size())) {
            String[] option = words.getFirst().split("=", 2);
            options.put(option[0], Integer.valueOf(option[1]));
        }
        return new StallStep(titleEnd < 0 ? "" : line.substring(0, titleEnd), options, words);
    }

    boolean isResp() {
        return !isHttp() && !isWebSocketCommand();
    }

    private boolean isWebSocketCommand() {
        return words.getFirst().contains(".");
    }

    private boolean isHttp() {
        return words.size() > 1 && words.get(1).startsWith("/");
    }

    /** Executes steps on one server. Confined to the measuring thread. */
    static final class Executor {
        private final BenchRespClient client;
        private final BenchHttpClient http;
        private final int httpPort;
        private final int items;
        private String lastDumpReply = "";

        Executor(BenchServer server, BenchRespClient client, int items) {
            this.client = client;
            this.http = new BenchHttpClient(server.httpPort());
            this.httpPort = server.httpPort();
            this.items = items;
        }

        void execute(StallStep step) throws IOException {
            List<String> words = step.words();
            if (step.isHttp()) {
                http.discard(words.get(0), words.get(1), words.get(2));
            } else if (step.isWebSocketCommand()) {
                sendOverWebSocket(words);
            } else if (step.options().containsKey("until")) {
                poll(step.options().get("until"), words.toArray(String[]::new));
            } else if (words.getFirst().equals("DUMP")) {
                lastDumpReply = client.text(words.toArray(String[]::new));
            } else {
                int count = items / step.options().getOrDefault("share", 1);
                send(words, count, step.options().getOrDefault("batch", count));
            }
        }

        private void sendOverWebSocket(List<String> words) {
            Arguments arguments = new Arguments();
            for (String word : words.subList(1, words.size())) {
                String[] pair = word.split("=", 2);
                var _ = pair[1].contains(",")
                        ? arguments.texts(pair[0], List.of(pair[1].split(",")))
                        : arguments.text(pair[0], pair[1]);
            }
            try (SynapClient webSocket = SynapClient.connect("127.0.0.1:" + httpPort)) {
                var _ = webSocket
                        .command(words.getFirst(), arguments)
                        .toCompletableFuture()
                        .join();
            }
        }

        private void poll(long replyMax, String[] words) throws IOException {
            long start = System.nanoTime();
            while (client.number(words) > replyMax) {
                if (System.nanoTime() - start > POLL_TIMEOUT.toNanos()) {
                    throw new MeasurementException(String.join(" ", words) + " stayed above " + replyMax);
                }
                LockSupport.parkNanos(POLL_PAUSE.toNanos());
            }
        }

        private void send(List<String> words, int count, int itemsPerCommand) throws IOException {
            for (int firstItem = 0; firstItem < count; ) {
                int commands = 0;
                for (int end = Math.min(count, firstItem + PIPELINED_ITEMS);
                        firstItem < end;
                        firstItem += itemsPerCommand, commands++) {
                    encodeCommand(words, firstItem, itemsPerCommand);
                }
                client.send();
                for (; commands > 0; commands--) {
                    client.skipReply();
                }
            }
        }

        private void encodeCommand(List<String> words, int firstItem, int itemsPerCommand) {
            int open = words.indexOf("[");
            int close = words.indexOf("]");
            BenchRespRequest request = client.request();
            // The argument count excludes the two brackets, and includes the words between them once per item.
            request.begin(open < 0 ? words.size() : words.size() - 2 + (close - open - 1) * (itemsPerCommand - 1));
            encodeWords(request, words.subList(0, Math.max(0, open)), firstItem);
            for (int item = firstItem; open >= 0 && item < firstItem + itemsPerCommand; item++) {
                encodeWords(request, words.subList(open + 1, close), item);
            }
            encodeWords(request, words.subList(close + 1, words.size()), firstItem);
        }

        private void encodeWords(BenchRespRequest request, List<String> words, int item) {
            for (String word : words) {
                request.argument(
                        switch (word) {
                            case "$N" -> Integer.toString(items);
                            case "$HALF" -> Integer.toString(items / 2);
                            case "$DUMP" -> lastDumpReply;
                            default -> word.endsWith("#") ? word.substring(0, word.length() - 1) + item : word;
                        });
            }
        }
    }
}
