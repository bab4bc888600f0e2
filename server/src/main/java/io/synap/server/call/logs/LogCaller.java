package io.synap.server.call.logs;

import io.synap.analysis.command.Reports;
import io.synap.analysis.command.Request;
import io.synap.analysis.command.Right;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.completion.Completions;
import io.synap.server.completion.Requester;
import io.synap.server.node.Access;
import io.synap.server.security.AuditLog;
import io.synap.server.security.Domain;
import io.synap.server.security.Identity;
import io.synap.server.security.Permission;
import io.synap.server.security.Rights;
import io.synap.server.value.Fields;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The client of a command of log analysis, with the rights that it has at the moment of each check. Thread-safe.
 *
 * @param subject the project of the command; empty if it has none
 */
record LogCaller(
        Identity identity,
        String address,
        Requester by,
        String subject,
        Completions.Reports reports,
        AuditLog events,
        Access access,
        AtomicBoolean gone)
        implements Request.Caller {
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
    public boolean may(Right right, String project) {
        return may(identity, right, project);
    }

    static boolean may(Identity identity, Right right, String project) {
        return identity.rights().allow(Domain.LOGS, permission(right), project.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void require(Right right, String project) {
        require(identity, right, project);
    }

    static void require(Identity identity, Right right, String project) {
        if (!may(identity, right, project)) {
            throw Rights.missing(Domain.LOGS, permission(right), Fields.shorten(project));
        }
    }

    @Override
    public boolean mayReadRoom(String room) {
        return identity.rights().allow(Domain.STREAM, Permission.READ, room.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void requireRoom(String room) {
        if (!mayReadRoom(room)) {
            throw Rights.missing(Domain.STREAM, Permission.READ, Fields.shorten(room));
        }
    }

    @Override
    public void requireTargetRoom(Right right, String room) {
        byte[] name = room.getBytes(StandardCharsets.UTF_8);
        if (!identity.rights().allow(Domain.STREAM, permission(right), name)) {
            throw Rights.missing(Domain.STREAM, permission(right), Fields.shorten(room));
        }
        access.ensureWritable(Bytes.of(name));
        if (Requester.isRoom(name)) {
            throw new SynapException(ErrorCode.NO_PERMISSION, "the rooms of users and requests belong to the server");
        }
    }

    @Override
    public void requireReplay(String project) {
        identity.rights().require(Domain.REPLAY, Permission.WRITE, project.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public boolean mayQueue(Right right, String queue) {
        return identity.rights().allow(Domain.QUEUE, permission(right), queue.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void requireQueue(Right right, String queue) {
        identity.rights().require(Domain.QUEUE, permission(right), queue.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void requireAdministrator() {
        identity.rights().requireAll(Domain.ADMIN, Permission.ADMIN);
    }

    @Override
    public void requireMetrics() {
        identity.rights().requireAll(Domain.ADMIN, Permission.READ);
    }

    private static Permission permission(Right right) {
        return Permission.valueOf(right.name());
    }

    @Override
    public void completed(String type, boolean succeeded, Map<String, Object> data) {
        over(reports).completed(recipient(), subject, type, succeeded, data);
    }

    @Override
    public Reports.Recipient recipient() {
        return new Reports.Recipient(by.requestId(), by.userId(), by.hasRequestRoom());
    }

    static Reports over(Completions.Reports reports) {
        return (to, subject, type, succeeded, data) -> reports.ended(
                new Requester(to.requestId(), to.userId(), to.hasRequestRoom()),
                new Completions.Subject(type, type.equals("job") ? type : "project", subject),
                data,
                succeeded ? null : String.valueOf(data.getOrDefault("error", "it failed")));
    }
}
