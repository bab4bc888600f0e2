package io.synap.server.lifecycle.extension;

import io.synap.extension.command.CompletionNotifier;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.Grantor;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.AuditLog;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.data.completion.CompletionEventPublisher;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The client that sent an extension command. Each check uses the client's current permissions. Thread-safe.
 *
 * @param subject the project of the command; empty if it has none
 */
public record ExtensionCaller(
        ClientIdentity identity,
        String address,
        OperationRequester requester,
        String subject,
        CompletionEventPublisher.CompletionListener reports,
        AuditLog auditLog,
        ShardAccessor access,
        RequestEffects effects,
        boolean isOnMember,
        AtomicBoolean disconnected)
        implements ExtensionRequest.Caller {
    @Override
    public String user() {
        return identity.user();
    }

    @Override
    public Grantor grantor() {
        return identity.grantor();
    }

    @Override
    public boolean isDisconnected() {
        return disconnected.get();
    }

    @Override
    public void markUnchanged() {
        effects.reset();
    }

    @Override
    public SynapException errorToReport(SynapException error) {
        return effects.errorToReport(error, isOnMember);
    }

    @Override
    public void audit(String type, Map<String, String> details) {
        auditLog.record(type, user(), address, details);
    }

    @Override
    public boolean hasPermission(Permission permission, String project) {
        return hasProjectPermission(identity, permission, project);
    }

    static boolean hasProjectPermission(ClientIdentity identity, Permission permission, String project) {
        return identity.permissions()
                .allows(PermissionDomain.LOGS, permission, project.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void require(Permission permission, String project) {
        require(identity, permission, project);
    }

    static void authorizeSubscription(CommandCall call, String project) {
        call.authorize(client -> require(client, Permission.READ, project));
    }

    static void require(ClientIdentity identity, Permission permission, String project) {
        if (!hasProjectPermission(identity, permission, project)) {
            throw EffectivePermissions.missingGrantError(
                    PermissionDomain.LOGS, permission, JsonObjectReader.shorten(project));
        }
    }

    @Override
    public boolean mayReadRoom(String room) {
        return identity.permissions()
                .allows(PermissionDomain.STREAM, Permission.READ, room.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void requireRoomRead(String room) {
        if (!mayReadRoom(room)) {
            throw EffectivePermissions.missingGrantError(
                    PermissionDomain.STREAM, Permission.READ, JsonObjectReader.shorten(room));
        }
    }

    @Override
    public void requireTargetRoom(Permission permission, String room) {
        byte[] name = room.getBytes(StandardCharsets.UTF_8);
        if (!identity.permissions().allows(PermissionDomain.STREAM, permission, name)) {
            throw EffectivePermissions.missingGrantError(
                    PermissionDomain.STREAM, permission, JsonObjectReader.shorten(room));
        }
        access.requireUnreservedRoom(Bytes.of(name));
        if (OperationRequester.isResultRoom(name)) {
            throw new SynapException(ErrorCode.NO_PERMISSION, "the rooms of users and requests belong to the server");
        }
    }

    @Override
    public void requireReplay(String project) {
        identity.permissions()
                .require(PermissionDomain.REPLAY, Permission.WRITE, project.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public boolean hasQueuePermission(Permission permission, String queue) {
        return identity.permissions()
                .allows(PermissionDomain.QUEUE, permission, queue.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void requireQueue(Permission permission, String queue) {
        identity.permissions().require(PermissionDomain.QUEUE, permission, queue.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void requireAdministrator() {
        identity.permissions().requireAll(PermissionDomain.ADMIN, Permission.ADMIN);
    }

    @Override
    public void requireMetrics() {
        identity.permissions().requireAll(PermissionDomain.ADMIN, Permission.READ);
    }

    @Override
    public void publishCompletion(String type, boolean succeeded, Map<String, Object> data) {
        completionNotifier(reports).completed(recipient(), subject, type, succeeded, data);
    }

    @Override
    public CompletionNotifier.Recipient recipient() {
        return new CompletionNotifier.Recipient(requester.requestId(), requester.userId(), requester.hasRequestRoom());
    }

    public static CompletionNotifier completionNotifier(CompletionEventPublisher.CompletionListener reports) {
        return (recipient, subject, type, succeeded, data) -> reports.onCompleted(
                new OperationRequester(recipient.requestId(), recipient.userId(), recipient.hasRequestRoom()),
                new CompletionEventPublisher.Subject(type, "project", subject),
                data,
                succeeded ? null : String.valueOf(data.getOrDefault("error", "it failed")));
    }
}
