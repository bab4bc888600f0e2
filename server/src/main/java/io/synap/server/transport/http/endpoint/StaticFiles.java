package io.synap.server.transport.http.endpoint;

import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.transport.http.HttpRoute;
import io.synap.server.transport.http.HttpServerExchange;
import io.synap.server.transport.http.header.HeaderNames;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A web page and its files, from a folder of the class path. A file is read at its first request, not on the event loop, and stays
 * in memory. Thread-safe.
 */
public final class StaticFiles {
    /** A Content-Security-Policy that allows only the server's own files, which prevents XSS through stored values. */
    public static final String OWN_FILES_ONLY =
            "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self';"
                    + " img-src 'self' data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    private static final Map<String, String> TYPES =
            Map.of("html", "text/html", "js", "text/javascript", "css", "text/css", "txt", "text/plain");
    private static final Pattern NAME = Pattern.compile("[\\w-]{1,64}\\.(" + String.join("|", TYPES.keySet()) + ")");
    private static final String CONNECT_SOURCES = "connect-src 'self'";
    /** Matches the addresses that a Content-Security-Policy can list. Its syntax does not allow IPv6 addresses. */
    private static final Pattern POLICY_ADDRESS = Pattern.compile("[A-Za-z0-9.-]+:[1-9]\\d*");

    private final String folder;
    private final Supplier<String> policy;
    /** The loaded files by name. Entries of missing files are removed. */
    private final Map<String, CompletableFuture<StaticResponseBody>> cache;

    /**
     * @param folder relative to {@link HttpRoute}, with the page as {@code index.html}
     * @param policy the Content-Security-Policy of the files
     */
    public StaticFiles(String folder, String policy) {
        this(folder, () -> policy, new ConcurrentHashMap<>());
    }

    private StaticFiles(
            String folder, Supplier<String> policy, Map<String, CompletableFuture<StaticResponseBody>> cache) {
        this.folder = folder;
        this.policy = policy;
        this.cache = cache;
    }

    /**
     * Returns the same files with a policy that also lets scripts connect to these {@code host:port} addresses. The
     * supplier must not block.
     */
    StaticFiles connectingTo(Supplier<List<String>> addresses) {
        return new StaticFiles(folder, () -> withConnectSources(policy.get(), addresses.get()), cache);
    }

    private static String withConnectSources(String policy, List<String> addresses) {
        String sources = addresses.stream()
                .filter(POLICY_ADDRESS.asMatchPredicate())
                .map(address -> " " + address)
                .collect(Collectors.joining());
        return policy.replace(CONNECT_SOURCES, CONNECT_SOURCES + sources);
    }

    /** The route of the page at this path, and that of its files at {@code /FOLDER/{file}}. */
    public List<HttpRoute> routes(String path, String summary) {
        CommandRoute files = CommandRoute.get("/" + folder + "/{file}")
                .withSummary("A file of the page at " + path + ".")
                .produces(TYPES.values().stream().sorted().toArray(String[]::new))
                .withPreconditions();
        return List.of(page(path, summary), new HttpRoute("server.page", files, this::serveNamed));
    }

    public HttpRoute page(String path, String summary) {
        CommandRoute page = CommandRoute.get(path)
                .withSummary(summary)
                .produces("text/html")
                .superseded()
                .withPreconditions();
        return new HttpRoute("server.page", page, exchange -> serve(exchange, "index.html"));
    }

    private void serveNamed(HttpServerExchange exchange) {
        serve(exchange, exchange.path().substring(exchange.path().lastIndexOf('/') + 1));
    }

    private void serve(HttpServerExchange exchange, String name) {
        Matcher parts = NAME.matcher(name);
        if (!parts.matches()) {
            throw missing();
        }
        String type = TYPES.get(parts.group(1)) + "; charset=utf-8";
        CompletableFuture<StaticResponseBody> content =
                cache.computeIfAbsent(name, _ -> CompletableFuture.supplyAsync(() -> read(name, type)));
        var _ = content.whenComplete((_, failure) -> {
            if (failure != null) {
                cache.remove(name, content);
            }
        });
        exchange.await(
                content,
                file -> file.respond(exchange.addResponseHeader(HeaderNames.CONTENT_SECURITY_POLICY, policy.get())));
    }

    private StaticResponseBody read(String name, String type) {
        try (InputStream in = HttpRoute.class.getResourceAsStream(folder + "/" + name)) {
            if (in == null) {
                throw missing();
            }
            return new StaticResponseBody(type, in.readAllBytes());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static SynapException missing() {
        return new SynapException(ErrorCode.ROUTE_NOT_FOUND, "the page has no such file");
    }
}
