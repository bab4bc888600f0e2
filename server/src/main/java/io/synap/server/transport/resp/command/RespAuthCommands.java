package io.synap.server.transport.resp.command;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.RespText;
import io.synap.server.control.account.ConnectionCommandDescriptors;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.security.Authenticator;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.transport.resp.RespBlockReasons;
import io.synap.server.transport.resp.RespClientState;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.RespConnection;
import io.synap.server.transport.resp.SuspendedCommand;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * AUTH, HELLO and RESET: authentication and protocol negotiation. Confined to one event loop.
 *
 * <p>A password is verified on another thread. The connection executes nothing else in the meantime.
 */
final class RespAuthCommands {
    private static final String NO_PASSWORD =
            "AUTH <password> called without any password configured for the default user. Are you sure"
                    + " your configuration is correct?";
    private static final String HELLO_FIRST =
            "HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user>"
                + " <pass> option can be used to authenticate the client and select the RESP protocol version at the"
                + " same time";

    private final Authenticator authenticator;

    RespAuthCommands(Authenticator authenticator) {
        this.authenticator = authenticator;
    }

    void register(RespCommandTable table) {
        table.add(ConnectionCommandDescriptors.AUTH, this::auth);
        table.add(ConnectionCommandDescriptors.HELLO, this::hello);
        table.add(ConnectionCommandDescriptors.RESET, this::reset);
    }

    private void auth(RespCommandContext call) {
        switch (call.count()) {
            case 2 -> {
                if (authenticator.guest().isValid()) {
                    throw RespCommandContext.error(NO_PASSWORD);
                }
                login(call, Authenticator.DEFAULT_USER, credential(call, 1), RespReplyEncoder::ok);
            }
            case 3 -> login(call, credential(call, 1), credential(call, 2), RespReplyEncoder::ok);
            default -> throw RespCommandContext.syntax();
        }
    }

    /** A name or a password. One that is too long to be valid is truncated, and then refused and audited like any wrong one. */
    private static String credential(RespCommandContext call, int index) {
        call.arguments().countCopy(index);
        int length = Math.min(call.length(index), Authenticator.CREDENTIAL_BYTES_MAX);
        return new String(RawMemory.toArray(call.address(index), length), StandardCharsets.UTF_8);
    }

    /**
     * Authenticates the client, then writes the rest of the reply.
     *
     * @param user if it is {@code default} or empty, the password is an API key or a token
     */
    private void login(RespCommandContext call, String user, String password, Consumer<RespReplyEncoder> reply) {
        RespConnection connection = call.connection();
        String address = connection.client().who().host();
        boolean isBehind = call.loop().node().isBehindLeader();
        // A follower verifies refused credentials again, and audits that attempt.
        Authenticator provisional = isBehind ? authenticator.deferringAudit(_ -> {}) : authenticator;
        CompletableFuture<ClientIdentity> first = provisional.verifyAuth(user, password, address);
        if (first.isDone() && !(first.isCompletedExceptionally() && isBehind)) {
            try {
                identified(connection, first.join(), user, password);
            } catch (CompletionException failure) {
                throw refusal(connection, user, failure);
            }
            reply.accept(call.reply());
            return;
        }
        EventExecutor loop = call.loop().eventLoop();
        SuspendedCommand suspension = connection.suspend();
        connection.stops().add(RespBlockReasons.LOGGING_IN);
        LeaderTracker leadership = call.loop().node().leadership();
        CompletableFuture<ClientIdentity> verified = !isBehind
                ? first
                : first.exceptionallyCompose(unknown -> Objects.requireNonNull(leadership)
                        .links()
                        .accountsCaughtUp()
                        .thenComposeAsync(later -> authenticator.verifyAuth(user, password, address), loop));
        var _ = verified.whenComplete((identity, failure) -> loop.execute(() -> suspension.complete(0, own -> {
            if (failure == null) {
                identified(connection, identity, user, password);
                reply.accept(own);
            } else {
                own.error(refusal(connection, user, failure));
            }
        })));
    }

    /** Takes no {@link RespCommandContext}, which belongs to another connection by the time that a password is verified. */
    private static void identified(RespConnection connection, ClientIdentity identity, String user, String password) {
        connection.loop().identified(connection, identity);
        if (connection.loop().node().leadership() != null) {
            connection.client().login(user, password);
        }
    }

    /** The error of a failed login. Wrong credentials are noted for ACL LOG. */
    private static SynapException refusal(RespConnection connection, String user, Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        SynapException error = cause instanceof SynapException known ? known : new SynapException(ErrorCode.INTERNAL);
        if (error.code() == ErrorCode.WRONG_CREDENTIALS) {
            connection.loop().shared().aclLog().loginFailed(connection, user);
        }
        return error;
    }

    private void hello(RespCommandContext call) {
        RespClientState client = call.connection().client();
        long version = client.isResp3() ? 3 : 2;
        String name = null;
        int credentials = 0;
        if (call.count() > 1) {
            if (!RespText.isLong(call.address(1), call.length(1))) {
                throw RespCommandContext.error("Protocol version is not an integer or out of range");
            }
            version = RespText.toLong(call.address(1), call.length(1));
            if (version < 2 || version > 3) {
                call.reply().error("NOPROTO unsupported protocol version");
                return;
            }
        }
        for (int i = 2; i < call.count(); i++) {
            int more = call.count() - i - 1;
            if (call.is(i, "AUTH") && more >= 2) {
                credentials = i + 1;
                i += 2;
            } else if (call.is(i, "SETNAME") && more >= 1) {
                name = RespClientCommands.checkedName(call.text(++i));
            } else {
                throw RespCommandContext.error("Syntax error in HELLO option '"
                        + RespCommandTable.cText(call.arguments(), i, Integer.MAX_VALUE)
                        + "'");
            }
        }
        HelloOptions greeting = new HelloOptions(
                client, version == 3, name, call.connection().loop().node().role());
        if (credentials > 0) {
            login(call, credential(call, credentials), credential(call, credentials + 1), greeting::write);
        } else if (client.identity().isValid()) {
            greeting.write(call.reply());
        } else {
            throw new SynapException(ErrorCode.UNAUTHENTICATED, HELLO_FIRST);
        }
    }

    /** The options of HELLO, applied once the client is authenticated. */
    private record HelloOptions(
            RespClientState client, boolean resp3, @Nullable String name, ReplicationRole role) {
        void write(RespReplyEncoder reply) {
            if (name != null) {
                client.name(name);
            }
            client.resp3(resp3);
            reply.setProtocol(resp3);
            reply.map(7);
            reply.field("server", "redis");
            reply.field("version", RespInfoCommand.REDIS_VERSION);
            reply.field("proto", resp3 ? 3 : 2);
            reply.field("id", client.visibleId());
            reply.field("mode", "standalone");
            reply.field("role", role == ReplicationRole.PRIMARY && !client.isForwarded() ? "master" : "replica");
            reply.bulk("modules");
            reply.array(0);
        }
    }

    private void reset(RespCommandContext call) {
        RespClientState client = call.connection().client();
        if (client.isSubscriber()) {
            call.connection().subscriptions().clear();
        }
        client.reset();
        call.loop().identified(call.connection(), authenticator.guest());
        call.reply().setProtocol(false);
        call.reply().simple("RESET");
    }
}
