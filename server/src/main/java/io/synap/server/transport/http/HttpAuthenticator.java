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
 * Authenticates a request by its header {@code Authorization}: a bearer's API key or token, or a user's name and
 * password. Confined to one event loop.
 *
 * <p>A page cannot set that header for server-sent events and WebSockets. Their requests can have a token in the
 * parameter {@code access_token}, or a WebSocket offers the subprotocol {@code synap.token.} with the token after it.
 * Keys are refused there, because addresses end up in logs and histories.
 */
final class HttpAuthenticator {
    private static final String BEARER = "bearer ";
    private static final String BASIC = "basic ";
    private static final String SUBPROTOCOL = "synap.token.";

    private final Authenticator authenticator;
    private final DataNode node;
    private final Executor loop;

    HttpAuthenticator(Authenticator authenticator, DataNode node, Executor loop) {
        this.node = node;
        this.authenticator = authenticator;
        this.loop = loop;
    }

    /**
     * Sets the identity of the request's client. A password is verified on another thread first; the request is paused in
     * the meantime.
     *
     * @param known called when the identity is set
     * @param refused called with the reason otherwise
     */
    void identify(HttpServerExchange exchange, Runnable known, Consumer<Throwable> refused) {
        exchange.loginAudit = null;
        CompletionStage<ClientIdentity> pending;
        try {
            pending = identify(exchange);
        } catch (SynapException wrong) {
            refused.accept(wrong);
            return;
        }
        if (pending == null) {
            known.run();
            return;
        }
        HttpLeaderForwarder.pause(exchange);
        pending.whenComplete((identity, failure) -> loop.execute(() -> {
            HttpLeaderForwarder.resume(exchange);
            if (failure == null) {
                exchange.identity(identity);
                known.run();
            } else {
                refused.accept(failure);
            }
        }));
    }

    /** A follower's refusal is provisional: the leader checks a forwarded request again, and audits it. */
    private Authenticator verifier(HttpServerExchange exchange) {
        return node.isBehindLeader()
                ? authenticator.deferringAudit(audit -> exchange.loginAudit = audit)
                : authenticator;
    }

    /** Returns null if the identity is set. */
    private @Nullable CompletionStage<ClientIdentity> identify(HttpServerExchange exchange) {
        exchange.connection.readSender(exchange.request().headers());
        ClientIdentity guest = authenticator.guest();
        ConnectionAuthState client = exchange.connection.client;
        String sent = guest.isValid() ? null : exchange.request().getHeader(HeaderNames.AUTHORIZATION);
        if (sent == null) {
            String token = guest.isValid() ? null : token(exchange);
            ClientIdentity anonymous =
                    token == null ? guest : verifier(exchange).bearer(token, exchange.clientAddress());
            client.identity(anonymous);
            exchange.identity(anonymous);
            return null;
        }
        ClientIdentity remembered = client.remembered(sent);
        if (remembered != null) {
            exchange.identity(remembered);
            return null;
        }
        if (exchange.request().headers().getAll(HeaderNames.AUTHORIZATION).size() > 1) {
            throw new SynapException(ErrorCode.WRONG_CREDENTIALS, "Authorization may occur once");
        }
        if (sent.regionMatches(true, 0, BEARER, 0, BEARER.length())) {
            identified(
                    exchange,
                    sent,
                    verifier(exchange).bearer(sent.substring(BEARER.length()).strip(), exchange.clientAddress()));
            return null;
        }
        if (!sent.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
            throw new SynapException(ErrorCode.WRONG_CREDENTIALS, "Authorization must be Bearer or Basic");
        }
        return basic(exchange, sent);
    }

    /** The credentials of an identified request, as a header {@code Authorization}; null if it has none or needs none. */
    @Nullable
    String authorization(HttpServerExchange exchange) {
        if (authenticator.guest().isValid() || !exchange.identity().isValid()) {
            return null;
        }
        String sent = exchange.request().getHeader(HeaderNames.AUTHORIZATION);
        String token = sent == null ? token(exchange) : null;
        return token == null ? sent : BEARER + token;
    }

    private static void identified(HttpServerExchange exchange, String sent, ClientIdentity identity) {
        exchange.connection.client.identity(identity, sent);
        exchange.identity(identity);
    }

    private @Nullable CompletionStage<ClientIdentity> basic(HttpServerExchange exchange, String sent) {
        String pair = decode(sent.substring(BASIC.length()).strip());
        int colon = pair.indexOf(':');
        if (colon < 0) {
            throw malformed();
        }
        String user = pair.substring(0, colon);
        String password = pair.substring(colon + 1);
        String host = exchange.clientAddress();
        ClientIdentity known = verifier(exchange).identify(user, password, host);
        if (known != null) {
            identified(exchange, sent, known);
            return null;
        }
        // The permissions of the request before must not decide about this one while it waits.
        exchange.connection.client.identity(authenticator.guest());
        return verifier(exchange).login(user, password, host).thenApply(identity -> {
            loop.execute(() -> exchange.connection.client.identity(identity, sent));
            return identity;
        });
    }

    private static String decode(String base64) {
        try {
            return new String(Base64.getDecoder().decode(base64), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException wrong) {
            throw malformed();
        }
    }

    private static SynapException malformed() {
        return new SynapException(ErrorCode.WRONG_CREDENTIALS, "Authorization: Basic needs base64 of user:password");
    }

    /** The token among the subprotocols that a WebSocket offers; null if there is none. */
    private static @Nullable String offered(@Nullable String protocols) {
        if (protocols == null || !protocols.contains(SUBPROTOCOL)) {
            return null;
        }
        return Stream.of(protocols.split(",", -1))
                .map(String::strip)
                .filter(each -> each.startsWith(SUBPROTOCOL))
                .findFirst()
                .map(each -> each.substring(SUBPROTOCOL.length()))
                .orElse(null);
    }

    private static @Nullable String token(HttpServerExchange exchange) {
        if (!exchange.request().method().equals(HttpMethod.GET)) {
            return null;
        }
        String token = exchange.query().accessToken();
        if (token == null) {
            token = offered(exchange.header(HeaderNames.SOCKET_PROTOCOL));
        }
        if (token != null && token.chars().filter(each -> each == '.').count() != 2) {
            throw new SynapException(
                    ErrorCode.WRONG_CREDENTIALS, "only a token can stand here; send a key in the header Authorization");
        }
        return token;
    }
}
