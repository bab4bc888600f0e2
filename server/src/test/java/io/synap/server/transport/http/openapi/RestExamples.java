package io.synap.server.transport.http.openapi;

import io.synap.protocol.command.CommandSpec;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.transport.http.HttpRoute;
import io.synap.server.transport.http.TestRoutes;
import io.synap.server.transport.http.openapi.OpenApiExampleClient.Response;
import io.synap.server.transport.http.openapi.OpenApiRequestMutator.Request;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Sends the examples of the OpenAPI document to one server, for tests of other packages. Confined to one thread. */
public final class RestExamples implements AutoCloseable {
    private static final List<HttpRoute> ROUTES = TestRoutes.all();

    private final OpenApiExampleClient client = new OpenApiExampleClient();
    private final String server;
    private final String key;

    /** @param replayTarget the HOST:PORT that replaces the examples' target of replayed requests */
    public RestExamples(String server, String key, String replayTarget) {
        this.server = server;
        this.key = key;
        client.replace("staging.example.com", replayTarget);
    }

    /** The examples that need no further server, and then further requests in the form {@code METHOD TARGET BODY}. */
    public static List<OpenApiExample> allAnd(List<String> requests) {
        List<String> lines = requests.stream()
                .flatMap(line -> Stream.of("> " + line, "< 200"))
                .toList();
        return Stream.concat(
                        OpenApiExample.FILES.stream()
                                .filter(file -> !file.matches(".*(replication|cluster)"))
                                .flatMap(file -> OpenApiTextSection.read(file).stream()),
                        Stream.of(new OpenApiTextSection("", "", lines)))
                .flatMap(section -> OpenApiExample.of(section, ROUTES).stream())
                .toList();
    }

    public static CommandSpec commandOf(OpenApiExample example) {
        return CommandCatalogue.get(example.route().command());
    }

    /** Sends an example with further query parameters. */
    public Response send(OpenApiExample example, Map<String, String> query) {
        Request request = new Request(example.route(), example.arguments(), example.request());
        for (Map.Entry<String, String> each : query.entrySet()) {
            request = request.with(each.getKey(), each.getValue());
        }
        return client.send(server, key, request);
    }

    /** Lets later examples use the ids in this response. */
    public void learnIds(OpenApiExample example, Response response) {
        client.learnId(example, response);
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}
