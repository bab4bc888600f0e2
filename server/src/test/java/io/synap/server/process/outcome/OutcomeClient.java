package io.synap.server.process.outcome;

import io.synap.server.core.dispatch.RedisCommandBridge;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import io.synap.server.transport.resp.RawRespConnection;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Sends requests to one server without retries, and reduces each reply to a cell of the {@link OutcomeTable}. Confined to one thread. */
final class OutcomeClient implements AutoCloseable {
    static final String OK = "ok";

    private static final TestHttpClient HTTP = new TestHttpClient(HttpClient.Version.HTTP_1_1, null);

    private static final Pattern ERROR_CODE = Pattern.compile("\"code\":\"([A-Z_]+)\"");
    private static final Pattern RECEIPT = Pattern.compile("\"receipt\":\"([^\"]+)\"");
    private static final Pattern ID = Pattern.compile("\"id\":\"([^\"]+)\"");

    private final TestServer server;
    private String lastId = "";
    private String lastReceipt = "";
    private @Nullable RawRespConnection resp;

    OutcomeClient(TestServer server) {
        this.server = server;
    }

    /** Sends a request in one of the forms that {@code outcome-samples.txt} describes. */
    String send(String request) throws IOException, InterruptedException {
        String json = request.replace('\'', '"')
                .replace("$ID", lastId)
                .replace("$RECEIPT", lastReceipt)
                .replace("$NANOS", System.currentTimeMillis() + "000000");
        String[] parts = json.split(" ", 3);
        if (parts.length > 1 && parts[1].startsWith("/")) {
            return send(server.request(parts[1])
                    .method(parts[0], parts[2].replace('^', '\n'))
                    .asJson());
        }
        if (Character.isUpperCase(request.charAt(0))) {
            return sendResp(Stream.of(request.split(" ", -1))
                    .map(word -> word.replace('~', ' ').replace('^', '\n'))
                    .toList());
        }
        String payload = json.substring(parts[0].length());
        return send(server.request("/api/v1/command")
                .post("{\"command\":\"" + parts[0] + "\",\"payload\":" + payload + "}")
                .asJson());
    }

    private String send(TestRequest request) throws IOException, InterruptedException {
        HttpResponse<String> response = HTTP.send(request);
        if (response.statusCode() < 300 && !response.body().startsWith("{\"success\":false")) {
            Matcher id = ID.matcher(response.body());
            lastId = id.find() ? id.group(1) : lastId;
            Matcher receipt = RECEIPT.matcher(response.body());
            lastReceipt = receipt.find() ? receipt.group(1) : lastReceipt;
            return OK;
        }
        Matcher code = ERROR_CODE.matcher(response.body());
        if (code.find()) {
            return code.group(1);
        }
        if (response.statusCode() < 300) {
            // A watched key has aborted a transaction.
            return OK;
        }
        // The protocols of log shippers have no error codes.
        return response.body().contains(" may ") ? "unknown" : "status " + response.statusCode();
    }

    String sendResp(List<String> arguments) throws IOException {
        try {
            String reply = resp().call(arguments.toArray(String[]::new)).strip();
            if (!reply.startsWith("-")) {
                return OK;
            }
            return reply.matches("-ERR .*\\bmay .*")
                    ? "unknown"
                    : RedisCommandBridge.errorOf(reply.substring(1)).code().name();
        } catch (EOFException | SocketException e) {
            close();
            return "closed";
        }
    }

    RawRespConnection resp() throws IOException {
        if (resp == null) {
            resp = new RawRespConnection(server.respPort());
        }
        return resp;
    }

    @Override
    public void close() throws IOException {
        if (resp != null) {
            resp.close();
            resp = null;
        }
    }
}
