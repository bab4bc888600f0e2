package io.synap.server.extension.logs;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.server.extension.LogServerFixture;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

/**
 * A server on loopback that answers as the AI providers do. {@link LogServerFixture#shared} has one provider of each type there, named as
 * its type. A test has a {@link Model} of its own, which answers "OK" unless the test says otherwise. Thread-safe.
 */
public final class FakeAiProvider {
    public static final String KEY = "sk-test-Zq81xWv7Lm3Kp0Rt5Yh2";
    public static final List<String> TYPES = List.of("openai", "anthropic", "gemini", "openrouter", "compatible");

    private static final Map<String, Model> MODELS = new ConcurrentHashMap<>();
    private static final AtomicInteger NAMES = new AtomicInteger();
    private static final int PORT = listen();

    /** Answers one request. The connection is closed after it. */
    public interface Script {
        void run(Call call) throws IOException, InterruptedException;
    }

    /** @param calls those that have arrived */
    public record Model(String name, List<Call> calls, Queue<Script> scripts) {
        /** Answers one further request with these pieces of text. */
        public Model answer(String... pieces) {
            return then(call -> call.answer(pieces));
        }

        /** Answers one further request with an error. */
        public Model fail(int status, String json, String... headerLines) {
            return then(call -> {
                call.head(status, headerLines);
                call.send(json);
                call.send("");
            });
        }

        public Model then(Script script) {
            scripts.add(script);
            return this;
        }
    }

    /**
     * A request, and the connection for its answer.
     *
     * @param path after the address of the provider, with the query
     * @param headers with names in lower case
     */
    public record Call(String type, String path, Map<String, String> headers, JsonNode body, Socket socket) {
        public void answer(String... pieces) throws IOException {
            begin(pieces);
            send(AiStreamEventSamples.end(type, false));
            send("");
        }

        /** Begins an answer, and does not end it. */
        public void begin(String... pieces) throws IOException {
            head(200, "Content-Type: text/event-stream");
            send(AiStreamEventSamples.start(type));
            for (String piece : pieces) {
                text(piece);
            }
        }

        public void text(String piece) throws IOException {
            send(AiStreamEventSamples.text(type, piece));
        }

        public void head(int status, String... lines) throws IOException {
            List<String> all = new ArrayList<>(List.of("HTTP/1.1 " + status + " X", "Transfer-Encoding: chunked"));
            all.addAll(List.of(lines));
            socket.getOutputStream().write((String.join("\r\n", all) + "\r\n\r\n").getBytes(UTF_8));
        }

        /** Sends a chunk. An empty one ends the body. */
        public void send(String text) throws IOException {
            socket.getOutputStream()
                    .write("%x\r\n%s\r\n"
                            .formatted(text.getBytes(UTF_8).length, text)
                            .getBytes(UTF_8));
        }

        /** Waits until the server has closed the connection. */
        public void hang() throws IOException {
            var _ = socket.getInputStream().read();
        }
    }

    private FakeAiProvider() {}

    public static String url(String type) {
        return "http://127.0.0.1:" + PORT + "/" + type + "/v1";
    }

    /** Declares a provider of each type with this model, which costs 2 and 10 for a million tokens. */
    public static String setting(String model) {
        return TYPES.stream()
                .map(type -> "%s: {type: %s, url: '%s', model: %s, key: %s, input_price: 2, output_price: 10}"
                        .formatted(type, type, url(type), model, KEY))
                .collect(Collectors.joining(", ", "logs.ai.providers={", "}"));
    }

    public static Model newModel() {
        return model("m" + NAMES.incrementAndGet());
    }

    /** Gives a project a model of its own at the provider of this type. */
    public static Model choose(LogServerFixture server, String project, String type) {
        Model model = newModel();
        server.send(
                        "PUT",
                        "/api/v1/projects/" + project + "/ai",
                        "{\"providers\":[\"" + type + ":" + model.name + "\"]}")
                .ok();
        return model;
    }

    private static Model model(String name) {
        return MODELS.computeIfAbsent(
                name, _ -> new Model(name, new CopyOnWriteArrayList<>(), new ConcurrentLinkedQueue<>()));
    }

    private static int listen() {
        try {
            ServerSocket server = new ServerSocket(0, 128, InetAddress.ofLiteral("127.0.0.1"));
            Thread.ofPlatform().daemon().start(() -> accept(server));
            return server.getLocalPort();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void accept(ServerSocket server) {
        try {
            while (true) {
                Socket socket = server.accept();
                Thread.ofPlatform().daemon().start(() -> serve(socket));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void serve(Socket socket) {
        try (socket) {
            socket.setTcpNoDelay(true);
            InputStream in = new BufferedInputStream(socket.getInputStream());
            String[] target = line(in).split(" ", -1)[1].split("/v1", 2);
            Map<String, String> headers = new HashMap<>();
            for (String line = line(in); !line.isEmpty(); line = line(in)) {
                String[] parts = line.split(": ", 2);
                headers.put(parts[0].toLowerCase(Locale.ROOT), parts[1]);
            }
            JsonNode body =
                    SnakeCaseJson.read(in.readNBytes(Integer.parseInt(headers.get("content-length"))), JsonNode.class);
            Call call = new Call(target[0].substring(1), target[1], headers, body, socket);
            Model model = model(body.path("model").asText(call.path.replaceAll("/models/|:.*", "")));
            Script script = model.scripts.poll();
            model.calls.add(call);
            (script == null ? (Script) each -> each.answer("OK") : script).run(call);
        } catch (IOException | InterruptedException _) {
            // The server has closed the connection, which tests see at the socket.
        }
    }

    private static String line(InputStream in) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int each = in.read(); each >= 0 && each != '\n'; each = in.read()) {
            line.append((char) each);
        }
        return line.toString().strip();
    }
}
