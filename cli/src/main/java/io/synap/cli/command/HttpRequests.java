package io.synap.cli.server;

import io.synap.cli.command.Invocation;
import io.synap.cli.command.ServerAddress;
import io.synap.cli.output.JsonReading;
import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.time.Duration;

/** Plain HTTP requests, for what the server has no command for. Stateless. */
final class HttpRequests {
    private HttpRequests() {}

    /** The response, whatever its status is. */
    static HttpResponse<String> send(Invocation run, String method, String path, Duration timeout)
            throws InterruptedException {
        return send(run, method, path, "", timeout);
    }

    private static HttpResponse<String> send(Invocation run, String method, String path, String json, Duration timeout)
            throws InterruptedException {
        ServerAddress address = ServerAddress.firstListening(run.servers());
        try (HttpClient client = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .sslContext(run.tls().context())
                .connectTimeout(timeout)
                .build()) {
            HttpRequest.Builder request =
                    HttpRequest.newBuilder(address.http(path)).timeout(timeout).method(method, BodyPublishers.noBody());
            if (!json.isEmpty()) {
                request.header("Content-Type", "application/json").method(method, BodyPublishers.ofString(json));
            }
            return client.send(run.login().addTo(request).build(), BodyHandlers.ofString());
        } catch (HttpTimeoutException late) {
            throw SynapClientException.of(ClientFault.DEADLINE_PASSED);
        } catch (IOException failed) {
            throw SynapClientException.of(ClientFault.CONNECTION_LOST, String.valueOf(failed.getMessage()), failed);
        }
    }

    /**
     * The JSON document of a response.
     *
     * @throws SynapClientException if the server returned an error
     */
    static Value json(Invocation run, String method, String path, Duration timeout) throws InterruptedException {
        return json(run, method, path, "", timeout);
    }

    /** As {@link #json(Invocation, String, String, Duration)}, for a request with a body. */
    static Value json(Invocation run, String method, String path, String body, Duration timeout)
            throws InterruptedException {
        HttpResponse<String> response = send(run, method, path, body, timeout);
        Value result = JsonReading.parse(response.body());
        if (response.statusCode() >= 400) {
            throw SynapClientException.ofServer(
                    result.get("code").textIfAny().orElse("HTTP_" + response.statusCode()),
                    result.get("detail").textIfAny().orElse("status " + response.statusCode()));
        }
        return result;
    }
}
