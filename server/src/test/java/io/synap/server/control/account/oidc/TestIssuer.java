package io.synap.server.control.account.oidc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.util.Objects;

/** The process of {@code tests/oidc/issuer.mjs}, which describes its routes. Thread-safe. */
final class TestIssuer implements AutoCloseable {
    private final TestHttpClient http = new TestHttpClient();
    private final Process process;
    private final String url;

    TestIssuer() throws IOException {
        process = new ProcessBuilder("node", "../tests/oidc/issuer.mjs")
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        url = Objects.requireNonNull(
                process.inputReader(UTF_8).readLine(), "the issuer needs: npm ci --prefix tests/oidc");
    }

    String url() {
        return url;
    }

    /** @param form the form fields, with ' for " */
    String token(String form) {
        String response = post(
                "/token",
                "grant_type=client_credentials&client_id=app&client_secret=secret&" + form.replace('\'', '"'));
        return BoundedJsonParser.read(response.getBytes(UTF_8))
                .path("access_token")
                .asText();
    }

    String control(String action) {
        return post("/test/" + action, "");
    }

    private String post(String path, String form) {
        HttpResponse<String> response = http.sendAsync(TestRequest.to(url + path)
                        .header("Content-Type", "application/x-www-form-urlencoded")
                        .post(form))
                .join();
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return response.body();
    }

    @Override
    public void close() {
        http.shutdownNow();
        process.destroy();
    }
}
