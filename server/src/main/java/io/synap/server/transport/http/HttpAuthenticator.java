package io.synap.server.transport.http;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.security.Authenticator;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.ConnectionAuthState;
import io.synap.server.transport.http.header.HeaderNames;
import io.vertx.core.http.HttpMethod;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates a request by its {@code Authorization} header: Bearer with an API key or token, or Basic. Confined to
 * one event loop.
 *
 * <p>Browsers cannot set that header for server-sent events and WebSockets. These requests can pass a token in the
 * {@code access_token} query parameter, or in the WebSocket subprotocol {@code synap.token.TOKEN}. API keys are refused
 * there, because URLs end up in logs and browser histories.
 */
final class HttpAuthenticator {
    private static final String BEARER = "bearer ";
    private static final String BASIC = "basic ";
    private static final String TOKEN_SUBPROTOCOL_PREFIX = "synap.token.";

    private final Authenticator authenticator;
    private final DataNode node;
    private final Executor loop;

    HttpAuthenticator(Authenticator authenticator, DataNode node, Executor loop) {
        this.node = node;
        this.authenticator = authenticator;
        this.loop = loop;
    }

    /**
     * Sets the identity of the request's client. The request is paused while another thread verifies a password, or
     * fetches the key of a token.
     *
     * @param onSuccess called when the identity is set
     * @param onFailure called with the reason if authentication fails
     */
    void identify(HttpServerExchange exchange, Runnable onSuccess, Consumer<Throwable> onFailure) {
        exchange.loginAudit = null;
        CompletionStage<ClientIdentity> pending;
        try {
            pending = identifyOrStartLogin(exchange);
        } catch (SynapException e) {
            onFailure.accept(e);
            return;
        }
        if (pending == null) {
            onSuccess.run();
            return;
        }
        HttpLeaderForwarder.pauseReading(exchange);
        pending.whenComplete((identity, failure) -> loop.execute(() -> {
            HttpLeaderForwarder.resumeReading(exchange);
            if (failure == null) {
                exchange.setIdentity(identity);
                onSuccess.run();
            } else {
                onFailure.accept(failure);
            }
        }));
    }

    /**
     * Returns the authenticator to use. A follower defers the audit event, because its refusal is provisional: the
     * leader checks a forwarded request again, and audits it.
     */
    private Authenticator verifier(HttpServerExchange exchange) {
        return node.isNonLeaderMember()
                ? authenticator.deferringAudit(audit -> exchange.loginAudit = audit)
                : authenticator;
    }

    /** Sets the identity and returns null, or returns a future if another thread must verify the credentials. */
    private @Nullable CompletionStage<ClientIdentity> identifyOrStartLogin(HttpServerExchange exchange) {
        exchange.connection.updateSenderFromHeaders(exchange.request().headers());
        ClientIdentity guest = authenticator.guest();
        ConnectionAuthState authState = exchange.connection.authState;
        // The guest identity is valid only if the server requires no login. Credentials are then ignored.
        String header = guest.isValid() ? null : exchange.request().getHeader(HeaderNames.AUTHORIZATION);
        if (header == null) {
            String token = guest.isValid() ? null : token(exchange);
            if (token != null) {
                return authenticate(exchange, BEARER + token, Authenticator.DEFAULT_USER, token);
            }
            authState.identity(guest);
            exchange.setIdentity(guest);
            return null;
        }
        ClientIdentity cached = authState.cachedIdentity(header);
        if (cached != null) {
            exchange.setIdentity(cached);
            return null;
        }
        if (exchange.request().headers().getAll(HeaderNames.AUTHORIZATION).size() > 1) {
            throw new SynapException(ErrorCode.WRONG_CREDENTIALS, "Authorization may occur once");
        }
        if (header.regionMatches(true, 0, BEARER, 0, BEARER.length())) {
            return authenticate(
                    exchange,
                    header,
                    Authenticator.DEFAULT_USER,
                    header.substring(BEARER.length()).strip());
        }
        if (!header.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
            throw new SynapException(ErrorCode.WRONG_CREDENTIALS, "Authorization must be Bearer or Basic");
        }
        return authenticateBasic(exchange, header);
    }

    /**
     * Returns the credentials of an authenticated request as an {@code Authorization} header value; null if it has none
     * or needs none.
     */
    @Nullable
    String authorization(HttpServerExchange exchange) {
        if (authenticator.guest().isValid() || !exchange.identity().isValid()) {
            return null;
        }
        String header = exchange.request().getHeader(HeaderNames.AUTHORIZATION);
        String token = header == null ? token(exchange) : null;
        return token == null ? header : BEARER + token;
    }

    private static void setIdentity(HttpServerExchange exchange, String header, ClientIdentity identity) {
        exchange.connection.authState.identity(identity, header);
        exchange.setIdentity(identity);
    }

    private @Nullable CompletionStage<ClientIdentity> authenticateBasic(HttpServerExchange exchange, String header) {
        String pair = decode(header.substring(BASIC.length()).strip());
        int colon = pair.indexOf(':');
        if (colon < 0) {
            throw malformed();
        }
        return authenticate(exchange, header, pair.substring(0, colon), pair.substring(colon + 1));
    }

    /** @param header the key under which the connection caches the identity */
    private @Nullable CompletionStage<ClientIdentity> authenticate(
            HttpServerExchange exchange, String header, String user, String password) {
        String host = exchange.clientAddress();
        ClientIdentity cached = verifier(exchange).identify(user, password, host);
        if (cached != null) {
            setIdentity(exchange, header, cached);
            return null;
        }
        // The previous request's permissions must not apply to this request while it waits.
        exchange.connection.authState.identity(authenticator.guest());
        return verifier(exchange).login(user, password, host).thenApply(identity -> {
            loop.execute(() -> exchange.connection.authState.identity(identity, header));
            return identity;
        });
    }

    private static String decode(String base64) {
        try {
            return new String(Base64.getDecoder().decode(base64), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw malformed();
        }
    }

    private static SynapException malformed() {
        return new SynapException(ErrorCode.WRONG_CREDENTIALS, "Authorization: Basic needs base64 of user:password");
    }

    /** The token among the subprotocols that a WebSocket offers; null if there is none. */
    private static @Nullable String subprotocolToken(@Nullable String protocols) {
        if (protocols == null || !protocols.contains(TOKEN_SUBPROTOCOL_PREFIX)) {
            return null;
        }
        return Stream.of(protocols.split(",", -1))
                .map(String::strip)
                .filter(protocol -> protocol.startsWith(TOKEN_SUBPROTOCOL_PREFIX))
                .findFirst()
                .map(protocol -> protocol.substring(TOKEN_SUBPROTOCOL_PREFIX.length()))
                .orElse(null);
    }

    /** Returns the token from the query or the WebSocket subprotocol of a GET request; null if there is none. */
    private static @Nullable String token(HttpServerExchange exchange) {
        if (!exchange.request().method().equals(HttpMethod.GET)) {
            return null;
        }
        String token = exchange.query().accessToken();
        if (token == null) {
            token = subprotocolToken(exchange.header(HeaderNames.WEBSOCKET_PROTOCOL));
        }
        // A token consists of three dot-separated parts, which distinguishes it from an API key.
        if (token != null && token.chars().filter(c -> c == '.').count() != 2) {
            throw new SynapException(
                    ErrorCode.WRONG_CREDENTIALS,
                    "only a token is accepted here; send a key in the header Authorization");
        }
        return token;
    }
}
