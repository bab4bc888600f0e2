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
            default -> throw RespCommandContext.syntaxError();
        }
    }

    /**
     * Reads a user name or password. An overlong value is truncated, so that it is refused and audited like any wrong
     * credential.
     */
    private static String credential(RespCommandContext call, int index) {
        call.arguments().chargeHeapCopy(index);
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
        String address = connection.client().authState().host();
        boolean isFollower = call.loop().node().isNonLeaderMember();
        // A follower retries refused credentials after its accounts have caught up, and audits only that second
        // attempt.
        Authenticator provisional = isFollower ? authenticator.deferringAudit(_ -> {}) : authenticator;
        CompletableFuture<ClientIdentity> firstAttempt = provisional.verifyAuth(user, password, address);
        // Reply at once if the result is known and needs no second attempt.
        if (firstAttempt.isDone() && !(firstAttempt.isCompletedExceptionally() && isFollower)) {
            try {
                completeLogin(connection, firstAttempt.join(), user, password);
            } catch (CompletionException e) {
                throw loginError(connection, user, e);
            }
            reply.accept(call.reply());
            return;
        }
        EventExecutor loop = call.loop().eventLoop();
        SuspendedCommand suspension = connection.suspend();
        connection.blockReasons().add(RespBlockReasons.LOGGING_IN);
        LeaderTracker leaderTracker = call.loop().node().leaderTracker();
        CompletableFuture<ClientIdentity> verified = !isFollower
                ? firstAttempt
                : firstAttempt.exceptionallyCompose(firstFailure -> Objects.requireNonNull(leaderTracker)
                        .links()
                        .accountsCaughtUp()
                        .thenComposeAsync(ignored -> authenticator.verifyAuth(user, password, address), loop));
        var _ = verified.whenComplete((identity, failure) -> loop.execute(() -> suspension.complete(0, encoder -> {
            if (failure == null) {
                completeLogin(connection, identity, user, password);
                reply.accept(encoder);
            } else {
                encoder.error(loginError(connection, user, failure));
            }
        })));
    }

    /**
     * Applies a successful login. It takes no {@link RespCommandContext}, because the shared context may serve another
     * connection by the time the password is verified.
     */
    private static void completeLogin(
            RespConnection connection, ClientIdentity identity, String user, String password) {
        connection.loop().changeIdentity(connection, identity);
        if (connection.loop().node().leaderTracker() != null) {
            // A cluster node keeps the credentials, to replay them when it forwards the connection to the leader.
            connection.client().rememberCredentials(user, password);
        }
    }

    /** The error of a failed login. Wrong credentials are noted for ACL LOG. */
    private static SynapException loginError(RespConnection connection, String user, Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        SynapException error = cause instanceof SynapException synapException
                ? synapException
                : new SynapException(ErrorCode.INTERNAL);
        if (error.code() == ErrorCode.WRONG_CREDENTIALS) {
            connection.loop().shared().aclLog().loginFailed(connection, user);
        }
        return error;
    }

    private void hello(RespCommandContext call) {
        RespClientState client = call.connection().client();
        long version = client.isResp3() ? 3 : 2;
        String name = null;
        int credentialsIndex = 0;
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
            int remaining = call.count() - i - 1;
            if (call.is(i, "AUTH") && remaining >= 2) {
                credentialsIndex = i + 1;
                i += 2;
            } else if (call.is(i, "SETNAME") && remaining >= 1) {
                name = RespClientCommands.checkedName(call.text(++i));
            } else {
                throw RespCommandContext.error("Syntax error in HELLO option '"
                        + RespCommandTable.cString(call.arguments(), i, Integer.MAX_VALUE)
                        + "'");
            }
        }
        HelloOptions options = new HelloOptions(
                client, version == 3, name, call.connection().loop().node().role());
        if (credentialsIndex > 0) {
            login(
                    call,
                    credential(call, credentialsIndex),
                    credential(call, credentialsIndex + 1),
                    options::applyAndReply);
        } else if (client.identity().isValid()) {
            options.applyAndReply(call.reply());
        } else {
            throw new SynapException(ErrorCode.UNAUTHENTICATED, HELLO_FIRST);
        }
    }

    /** The options of HELLO, applied once the client is authenticated. */
    private record HelloOptions(
            RespClientState client, boolean resp3, @Nullable String name, ReplicationRole role) {
        void applyAndReply(RespReplyEncoder reply) {
            if (name != null) {
                client.setName(name);
            }
            client.setResp3(resp3);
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
            call.connection().pushBuffer().clear();
        }
        client.reset();
        call.loop().changeIdentity(call.connection(), authenticator.guest());
        call.reply().setProtocol(false);
        call.reply().simple("RESET");
    }
}
