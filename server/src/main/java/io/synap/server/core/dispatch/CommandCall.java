package io.synap.server.core.dispatch;

import io.synap.engine.family.DataTypeStore;
import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.LargeValueBody;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The arguments and the result of one command, independent of its transport. Confined to its event loop.
 *
 * <p>A handler reads the arguments, and either writes the result to {@link #out} at once, or responds later through
 * {@link #defer}, {@link #poll} or {@link #await}. A room is an event stream, and a member is a cluster node.
 */
public interface CommandCall {
    /**
     * Reads and authorizes the name of the key, queue, room or channel that the command targets.
     *
     * @param target receives the name
     * @param names alternative JSON field names, of which the first one present is used
     * @throws SynapException NO_PERMISSION if the client may not use the name in this command
     */
    default void key(NativeByteString target, String... names) {
        name(0, target, names);
        accessFilter().require(target);
    }

    /**
     * Returns the authorizer that checks names instead of {@link #key} for commands that are subject to namespace
     * rules.
     */
    default NamespaceAuthorizer authorizer() {
        return NamespaceAuthorizer.OPEN;
    }

    /** The values of a request header; empty unless the command arrived in an HTTP request of its own. */
    default List<String> requestHeaders(String name) {
        return List.of();
    }

    /** Whether the request may have changed data. Work that writes for it on another thread must record that there. */
    RequestEffects effects();

    /** The identity of the client. */
    ClientIdentity identity();

    /**
     * Registers a callback for each renewal of the client's credentials while this call's subscription or wait lasts. It
     * ends them by throwing {@link SynapException}. Names required of {@link #accessFilter} need no callback.
     */
    default void onRenewal(Consumer<ClientIdentity> check) {}

    /** Runs a permission check, and repeats it {@linkplain #onRenewal on each renewal}. */
    default void authorize(Consumer<ClientIdentity> check) {
        check.accept(identity());
        onRenewal(check);
    }

    /** Returns a thread-safe source of the client's identity that follows renewals, for a subscription's event filter. */
    default Supplier<ClientIdentity> renewableIdentity() {
        AtomicReference<ClientIdentity> current = new AtomicReference<>(identity());
        onRenewal(current::set);
        return current::get;
    }

    /** The ID of the client's connection in the client list; 0 for an in-process client. */
    long clientId();

    /** The IP address of the client; empty if it is in the server's process. */
    default String clientAddress() {
        return supportsPush() ? subscriberSession().authState().host() : "";
    }

    /** Whether this is a {@link RemoteCommand}, which covers only the shards of this group. */
    default boolean isRemoteCommand() {
        return false;
    }

    /** Whether another shard group has forwarded the command. */
    default boolean isFromOtherGroup() {
        return false;
    }

    /**
     * Returns a thread-safe check of whether the member that forwarded the command has abandoned it. An abandoned
     * command must not start.
     */
    default BooleanSupplier revocationCheck() {
        return () -> false;
    }

    /** The trace context to attach to published messages and events; null for none. */
    default @Nullable String traceparent() {
        return null;
    }

    /** A header of the request that has opened a WebSocket at a {@link SubscriptionRoute}; empty if there is none. */
    default String upgradeHeader(String name) {
        return "";
    }

    /** The names that the client may use in this command. */
    ResourceAccessFilter accessFilter();

    /**
     * Reads a name from the path variable at this index or, if there is none, from the first existing JSON field of
     * {@code names}.
     */
    default void name(int pathIndex, NativeByteString target, String... names) {
        payload().copyFirstPresent(target, names);
    }

    /** Tells the metrics which queue, room, topic or group the command uses. */
    void setMetricSubject(NativeByteString name);

    /** Reads a number from the path or the JSON, as {@link #name} does. */
    default long number(int pathIndex, String name) {
        return payload().integer(name);
    }

    /** Which protocol the client uses: Synap's own, or the hivellm/synap-compatible API. */
    default ApiDialect dialect() {
        return ApiDialect.REST;
    }

    /**
     * Whether a missing queue, or an offset without an event, gives an empty response instead of an error. SDKs of the
     * hivellm/synap-compatible API, which send commands over HTTP, expect that.
     */
    default boolean treatsMissingAsEmpty() {
        return false;
    }

    /** The byte limit of a page of events, for a client that can use only the start of a page. */
    default int pageBytesMax() {
        return Integer.MAX_VALUE;
    }

    /** The arguments in the JSON payload. */
    JsonObjectReader payload();

    /** The arguments in the JSON payload, or in the query if there is no payload. */
    default RequestParameters arguments() {
        return payload();
    }

    /** Whether unknown arguments were already refused, so that the command's schema does not apply. */
    default boolean hasCheckedArguments() {
        return false;
    }

    /** Where the result is written: exactly one JSON value. */
    ResultEncoder out();

    /** Streams a large value as the response, as a JSON string or array. */
    void stream(LargeValueBody body);

    /**
     * Writes the rest of the response incrementally, one slice per event loop iteration. Output that is already written
     * is kept.
     */
    void defer(SlicedReplyWriter slice);

    /** Makes later commands of the connection wait until this deferred write has finished. */
    default void holdLaterCommands() {}

    /** Long-polls: responds when one of the queues or rooms has data, see {@link LongPollReply}. */
    void poll(DataTypeStore.Kind kind, List<byte[]> names, long waitMillis, LongPollReply poll);

    /** Responds when asynchronous work outside the event loops has completed; {@code reply} then writes the result. */
    default <T> void await(CompletionStage<T> stage, Consumer<T> reply) {
        throw new SynapException(ErrorCode.NOT_SUPPORTED, "this command cannot wait on this transport");
    }

    /**
     * Like {@link #await}, for an account change. The response is sent even if the change affects the caller's own
     * permissions.
     */
    default <T> void awaitAccounts(CompletionStage<T> change, Consumer<T> reply) {
        await(change, reply);
    }

    /** Runs an action if the client disconnects or half-closes while it waits for the reply. */
    default void onDisconnect(Runnable action) {}

    /** Deducts the time that the request has waited elsewhere from a long poll's timeout. A positive one stays positive. */
    default long remainingWaitMillis(long waitMillis) {
        return waitMillis;
    }

    /**
     * Lets the client abort an {@link #await} that consumes no data, by cancelling or disconnecting. The action stops
     * the work.
     */
    default void onCancel(Runnable action) {
        onDisconnect(action);
    }

    /**
     * Like {@link #onCancel}, for a wait that follows a write. The action ends the wait early, and the client gets the
     * normal response, because CANCELLED would hide the write.
     */
    default void onEarlyEnd(Runnable action) {
        onDisconnect(action);
    }

    /**
     * Cancels an earlier waiting request of the same connection, which then fails with CANCELLED.
     *
     * @return false if no such request is waiting; the request then gets its normal response
     * @throws SynapException NOT_SUPPORTED on a transport without request IDs
     */
    default boolean cancel(String requestId) {
        throw new SynapException(
                ErrorCode.NOT_SUPPORTED, "a cancel needs a WebSocket (/ws); over HTTP, close the waiting request");
    }

    /** Whether the server can push events over the client's connection. If not, the client gets a single response. */
    default boolean supportsPush() {
        return false;
    }

    /**
     * Returns the connection's session, for commands that subscribe.
     *
     * @throws SynapException NOT_SUPPORTED if the connection cannot receive events, see {@link #supportsPush}
     */
    default SubscriberSession subscriberSession() {
        throw new SynapException(ErrorCode.NOT_SUPPORTED, "subscriptions need a WebSocket (/ws) or server-sent events");
    }

    /** The requester to notify when a background operation completes after the response was sent. */
    default OperationRequester requester() {
        return OperationRequester.NOBODY;
    }

    /**
     * Like {@link #requester}, but checks write permission on the rooms (streams) that receive the completion event:
     * one for the user ID, and one for the request ID. A forbidden request room is skipped without an error, because
     * clients send a request ID even if they want no event.
     *
     * @throws SynapException NO_PERMISSION if the client names another user and may not write to that user's room
     */
    default OperationRequester checkedRequester() {
        OperationRequester requester = requester();
        EffectivePermissions permissions = accessFilter().permissions();
        if (permissions.isUnlimited() || !requester.hasResultRoom()) {
            return requester;
        }
        NativeByteString room = new NativeByteString();
        if (!requester.userId().isEmpty()) {
            identity()
                    .permissionsAs(requester.userId())
                    .require(
                            PermissionDomain.STREAM,
                            Permission.WRITE,
                            room.set(OperationRequester.userRoom(requester.userId())));
        }
        room.set(OperationRequester.requestRoom(requester.requestId()));
        boolean mayWrite = permissions.allows(PermissionDomain.STREAM, Permission.WRITE, room.address(), room.length());
        return new OperationRequester(
                requester.requestId(), requester.userId(), requester.hasRequestRoom() && mayWrite);
    }

    /** Records whether the command created a resource. REST then responds with 201 instead of 200. */
    default void created(boolean created) {}

    /** Records the version that the command has written. REST sends it as a header and as the entity tag. */
    default void version(long version) {}

    /** Whether the command is a step of a transaction, which can still roll back. */
    default boolean isTransactionStep() {
        return false;
    }

    /**
     * Defers an effect that cannot be undone until the transaction of this step has ended. Any other command has no
     * transaction to wait for.
     *
     * @param onCommit gets an executor that runs a task once the transaction is durable
     */
    default void afterCommit(Consumer<Executor> onCommit, Runnable onRollBack) {
        onCommit.accept(Runnable::run);
    }

    /**
     * Reports that one element of the command's batch has failed, although the others can succeed.
     *
     * @throws SynapException if that fails the command, as in a transaction that is all or nothing
     */
    default void onItemRefused(int index, SynapException error) {}

    /** Counts the command as a miss: it found nothing to read or receive. */
    void markMiss();

    /** Responds that there is nothing to read, and counts a miss. */
    void respondAbsent(String message);

    /** Whether the command may delete an internal room or queue. */
    default boolean isForced() {
        return arguments().flag("force") || identity().equals(ClientIdentity.SERVER);
    }
}
