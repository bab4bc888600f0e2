package io.synap.server.lifecycle.extension;

import io.synap.extension.command.CompletionNotifier;
import io.synap.extension.command.ExtensionRequest;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.AuditLog;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.data.completion.CompletionEventPublisher;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The client of a command of log analysis, with the rights that it has at the moment of each check. Thread-safe.
 *
 * @param subject the project of the command; empty if it has none
 */
public record ExtensionCaller(
        ClientIdentity identity,
        String address,
        OperationRequester by,
        String subject,
        CompletionEventPublisher.Reports reports,
        AuditLog events,
        ShardAccessor access,
        AtomicBoolean gone)
        implements ExtensionRequest.Caller {
    @Override
    public String user() {
        return identity.user();
    }

    @Override
    public boolean isGone() {
        return gone.get();
    }

    @Override
    public void audit(String type, Map<String, String> details) {
        events.record(type, user(), address, details);
    }

    @Override
    public boolean may(Permission right, String project) {
        return may(identity, right, project);
    }

    static boolean may(ClientIdentity identity, Permission right, String project) {
        return identity.rights().allow(PermissionDomain.LOGS, right, project.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void require(Permission right, String project) {
        require(identity, right, project);
    }

    static void require(ClientIdentity identity, Permission right, String project) {
        if (!may(identity, right, project)) {
            throw EffectivePermissions.missing(PermissionDomain.LOGS, right, JsonObjectReader.shorten(project));
        }
    }

    @Override
    public boolean mayReadRoom(String room) {
        return identity.rights().allow(PermissionDomain.STREAM, Permission.READ, room.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void requireRoom(String room) {
        if (!mayReadRoom(room)) {
            throw EffectivePermissions.missing(
                    PermissionDomain.STREAM, Permission.READ, JsonObjectReader.shorten(room));
        }
    }

    @Override
    public void requireTargetRoom(Permission right, String room) {
        byte[] name = room.getBytes(StandardCharsets.UTF_8);
        if (!identity.rights().allow(PermissionDomain.STREAM, right, name)) {
            throw EffectivePermissions.missing(PermissionDomain.STREAM, right, JsonObjectReader.shorten(room));
        }
        access.ensureWritable(Bytes.of(name));
        if (OperationRequester.isRoom(name)) {
            throw new SynapException(ErrorCode.NO_PERMISSION, "the rooms of users and requests belong to the server");
        }
    }

    @Override
    public void requireReplay(String project) {
        identity.rights().require(PermissionDomain.REPLAY, Permission.WRITE, project.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public boolean mayQueue(Permission right, String queue) {
        return identity.rights().allow(PermissionDomain.QUEUE, right, queue.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void requireQueue(Permission right, String queue) {
        identity.rights().require(PermissionDomain.QUEUE, right, queue.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void requireAdministrator() {
        identity.rights().requireAll(PermissionDomain.ADMIN, Permission.ADMIN);
    }

    @Override
    public void requireMetrics() {
        identity.rights().requireAll(PermissionDomain.ADMIN, Permission.READ);
    }

    @Override
    public void completed(String type, boolean succeeded, Map<String, Object> data) {
        over(reports).completed(recipient(), subject, type, succeeded, data);
    }

    @Override
    public CompletionNotifier.Recipient recipient() {
        return new CompletionNotifier.Recipient(by.requestId(), by.userId(), by.hasRequestRoom());
    }

    public static CompletionNotifier over(CompletionEventPublisher.Reports reports) {
        return (to, subject, type, succeeded, data) -> reports.ended(
                new OperationRequester(to.requestId(), to.userId(), to.hasRequestRoom()),
                new CompletionEventPublisher.Subject(type, type.equals("job") ? type : "project", subject),
                data,
                succeeded ? null : String.valueOf(data.getOrDefault("error", "it failed")));
    }
}
