package io.synap.server.transport.http;

import io.netty.channel.Channel;
import io.synap.engine.family.DataTypeStore;
import io.synap.server.cluster.forwarding.ForwardedChannel;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.LongPollReply;
import io.synap.server.core.dispatch.NamespaceAuthorizer;
import io.synap.server.core.dispatch.SlicedReplyWriter;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.socket.VertxInternals;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.transport.http.header.HeaderNames;
import io.synap.server.transport.http.header.TrustedProxies;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A command in a request over HTTP. Its names are in the path, if the path has variable parts for them. */
public abstract class HttpCommandCall implements CommandCall {
    protected final HttpServerExchange exchange;
    private final int first;

    /** @param first the position of the command's first name among the variable parts */
    protected HttpCommandCall(HttpServerExchange exchange, int first) {
        this.exchange = exchange;
        this.first = first;
    }

    @Override
    public final void name(int place, NativeByteString target, String... names) {
        if (first + place < exchange.pathParameters()) {
            exchange.path(first + place, target);
        } else {
            payload().first(target, names);
        }
    }

    @Override
    public final long number(int place, String name) {
        if (first + place >= exchange.pathParameters()) {
            return arguments().integer(name);
        }
        NativeByteString text = new NativeByteString();
        exchange.path(first + place, text);
        return text.integer(name);
    }

    @Override
    public final <T> void awaitAccounts(CompletionStage<T> change, Consumer<T> reply) {
        exchange.connection.changesAccounts();
        await(change, reply);
    }

    @Override
    public final void onDisconnect(Runnable action) {
        exchange.onDisconnect(action);
    }

    @Override
    public final NamespaceAuthorizer authorizer() {
        return exchange.dispatcher.commands().authorizer();
    }

    @Override
    public final List<String> requestHeaders(String name) {
        return exchange.request().headers().getAll(name);
    }

    @Override
    public final BooleanSupplier revocationCheck() {
        if (!exchange.connection.isFromMember()) {
            return CommandCall.super.revocationCheck();
        }
        Channel channel =
                VertxInternals.handlerContext(exchange.request().connection()).channel();
        return () -> ForwardedChannel.isRevoked(channel);
    }

    @Override
    public final boolean isFromOtherGroup() {
        return exchange.header(HeaderNames.GROUP_HOPS) != null;
    }

    @Override
    public final long clientId() {
        return exchange.clientId();
    }

    @Override
    public final ClientIdentity identity() {
        return exchange.identity();
    }

    @Override
    public final String clientAddress() {
        return exchange.clientAddress();
    }

    @Override
    public final @Nullable String traceparent() {
        return exchange.traceparent();
    }

    @Override
    public final ResourceAccessFilter allowed() {
        return exchange.allowed();
    }

    @Override
    public final void setMetricSubject(NativeByteString name) {
        exchange.setMetricSubject(name);
    }

    @Override
    public final void missed() {
        exchange.missed();
    }

    /** The scheme and the host by which the client has reached the server, for links; empty if it has named none. */
    public final String serverUrl() {
        TrustedProxies.Sender sender = exchange.connection.sender();
        Object host =
                sender == null || sender.host() == null ? exchange.request().authority() : sender.host();
        return host == null ? "" : HttpLeaderForwarder.scheme(exchange) + "://" + host;
    }

    @Override
    public JsonResultEncoder out() {
        return exchange.out();
    }

    @Override
    public void defer(SlicedReplyWriter slice) {
        exchange.defer(slice);
    }

    @Override
    public void poll(DataTypeStore.Kind kind, List<byte[]> names, long waitMillis, LongPollReply poll) {
        exchange.poll(kind, names, waitMillis, poll);
    }

    @Override
    public void absent(String message) {
        exchange.missed();
        out().nullValue();
    }
}
