package io.synap.server.testkit;

import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/** A request for {@link TestHttpClient}. It is a GET without headers or a timeout, until its methods change it. Confined to one thread. */
public final class TestRequest {
    private final HttpRequest.Builder builder;

    private TestRequest(URI uri) {
        builder = HttpRequest.newBuilder(uri);
    }

    public static TestRequest to(URI uri) {
        return new TestRequest(uri);
    }

    public static TestRequest to(String url) {
        return to(URI.create(url));
    }

    /** A request to a loopback port, without TLS. */
    public static TestRequest to(int port, String path) {
        return to("http://127.0.0.1:" + port + path);
    }

    public TestRequest method(String method, BodyPublisher body) {
        builder.method(method, body);
        return this;
    }

    public TestRequest method(String method, String body) {
        return method(method, body.getBytes(StandardCharsets.UTF_8));
    }

    public TestRequest method(String method, byte[] body) {
        return method(method, body.length == 0 ? BodyPublishers.noBody() : BodyPublishers.ofByteArray(body));
    }

    public TestRequest post(String body) {
        return method("POST", body);
    }

    public TestRequest put(String body) {
        return method("PUT", body);
    }

    public TestRequest delete() {
        builder.DELETE();
        return this;
    }

    public TestRequest header(String name, String value) {
        builder.header(name, value);
        return this;
    }

    /** Adds any number of headers, as alternating names and values. */
    public TestRequest headers(String... headers) {
        if (headers.length > 0) {
            builder.headers(headers);
        }
        return this;
    }

    /** Sets the content type {@code application/json}. */
    public TestRequest asJson() {
        return header("Content-Type", "application/json");
    }

    /** Sets the Authorization header, unless the value is empty. */
    public TestRequest authorization(String value) {
        return value.isEmpty() ? this : header("Authorization", value);
    }

    public TestRequest bearer(String token) {
        return authorization("Bearer " + token);
    }

    public TestRequest timeout(Duration timeout) {
        builder.timeout(timeout);
        return this;
    }

    public URI uri() {
        return build().uri();
    }

    HttpRequest build() {
        return builder.build();
    }
}
