package io.synap.server.transport.embedded;

import io.synap.client.transport.Call;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.RequestRoute;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.DurabilityRequirement;
import io.synap.server.core.dispatch.RemoteCommand;
import io.synap.server.core.node.IdempotencySequencer;
import io.synap.server.core.value.ProtoFrameCodec;
import io.synap.server.core.value.ProtoResultEncoder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The execution of a {@link RemoteCommand}. Confined to its loop, except for {@link #result}. */
final class RemoteCommandCall extends EmbeddedCall {
    private final RemoteCommand remote;
    private final ProtoResultEncoder output;

    RemoteCommandCall(EmbeddedTransport transport, Call<?> call, RemoteCommand remote) {
        super(
                transport,
                call,
                ProtoFrameCodec.arguments(
                        remote.arguments().toArray(), remote.arguments().length()));
        this.remote = remote;
        this.output = ProtoResultEncoder.forTranscoding(remote.isBinary());
        setAttempt(remote.attempt());
    }

    /** The encoded result. Any thread may read it after the call has succeeded. */
    byte[] result() {
        return Arrays.copyOf(output.array(), output.size());
    }

    @Override
    protected void handle() {
        CommandRegistry registry = executor().registry();
        CommandRegistry.Entry entry = registry.find(remote.name());
        if (entry == null || entry.spec().domain() == PermissionDomain.ADMIN) {
            throw new SynapException(ErrorCode.NOT_SUPPORTED, "another group cannot send '" + remote.name() + "'");
        }
        executor()
                .admit(
                        this,
                        entry.spec(),
                        entry.counter(),
                        RequestRoute.UNROUTED,
                        remote.session().map(IdempotencySequencer::new).orElse(null));
        entry.spec().routes().stream()
                .filter(route -> route.template().equals(remote.route()))
                .findFirst()
                .map(route -> registry.handler(entry.spec(), route))
                .orElse(entry.handler())
                .handle(this);
    }

    @Override
    protected void send(long position) {
        if (largeBody() != null || output.size() > RemoteCommand.RESULT_BYTES_MAX) {
            fail(
                    remote.mayWrite() ? ErrorCode.RESULT_FORGOTTEN : ErrorCode.REPLY_TOO_LARGE,
                    "a group of the cluster sends at most " + RemoteCommand.RESULT_BYTES_MAX
                            + " bytes to another; ask for less");
        }
        super.send(position);
    }

    @Override
    public ProtoResultEncoder out() {
        return output;
    }

    @Override
    protected void reset() {
        super.reset();
        output.clear();
    }

    @Override
    public boolean isRemoteCommand() {
        return true;
    }

    @Override
    protected boolean isFailoverRetry() {
        return remote.isFailoverRetry();
    }

    @Override
    protected DurabilityRequirement durability() {
        return remote.durability();
    }

    @Override
    protected @Nullable String clientTraceparent() {
        return remote.traceparent().isEmpty() ? null : remote.traceparent();
    }
}
