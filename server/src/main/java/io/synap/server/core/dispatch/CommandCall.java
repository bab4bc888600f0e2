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
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.LargeValueBody;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.core.value.ResultEncoder;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The arguments and the result of one command, independent of its transport. Confined to its event loop. */
public interface CommandCall {
    /**
     * Reads the name of the key, queue, room or channel that the command is about. In JSON it is the first of these fields
     * that exists.
     *
     * @throws SynapException NO_PERMISSION if the client may not use the name in this command
     */
    default void key(NativeByteString target, String... names) {
        name(0, target, names);
        allowed().require(target);
    }

    /** Checks names in place of {@link #key}, for the commands that namespaces have rules for. */
    default NamespaceAuthorizer authorizer() {
        return NamespaceAuthorizer.OPEN;
    }

    /** The values of a header of the request, if the command has arrived in a request of its own. */
    default List<String> requestHeaders(String name) {
        return List.of();
    }

    /** Who sends the command. */
    ClientIdentity identity();

    /** The number of the client's connection in the client list; 0 for a client in the server's process. */
    long clientId();

    /** The IP address of the client; empty if it is in the server's process. */
    default String clientAddress() {
        return isLive() ? live().client().host() : "";
    }

    /** Whether another shard group has forwarded the command. */
    default boolean isFromOtherGroup() {
        return false;
    }

    /** Returns a thread-safe check of whether a member has forwarded the command and given it up, so that it must not start. */
    default BooleanSupplier revocationCheck() {
        return () -> false;
    }

    /** The trace context for what the command publishes; null for none. */
    default @Nullable String traceparent() {
        return null;
    }

    /** A header of the request that has opened a WebSocket at a {@link SubscriptionRoute}; empty if there is none. */
    default String upgradeHeader(String name) {
        return "";
    }

    /** The names that the client may use in this command. */
    ResourceAccessFilter allowed();

    /**
     * Reads a name from the variable part of the path at this position or, if the path has none there, from the first
     * of these fields that exists in the JSON.
     */
    default void name(int place, NativeByteString target, String... names) {
        payload().first(target, names);
    }

    /** Tells the metrics which queue, room, topic or group the command uses. */
    void setMetricSubject(NativeByteString name);

    /** Reads a number from the path or the JSON, as {@link #name} does. */
    default long number(int place, String name) {
        return payload().integer(name);
    }

    /** Which protocol the client uses: Synap's own, or the hivellm/synap-compatible API. */
    default ApiDialect dialect() {
        return ApiDialect.REST;
    }

    /**
     * Whether a missing queue, or an offset without an event, gives an empty answer instead of an error. SDKs of the
     * hivellm/synap-compatible API, which send commands over HTTP, expect that.
     */
    default boolean answersAbsence() {
        return false;
    }

    /** The size at which a page of events ends early, for a client that can use only its start. */
    default int pageBytesMax() {
        return Integer.MAX_VALUE;
    }

    /** The arguments in the JSON payload. */
    JsonObjectReader payload();

    /** The arguments in the JSON payload, or in the query if there is no payload. */
    default RequestParameters arguments() {
        return payload();
    }

    /** Where the result is written: exactly one JSON value. */
    ResultEncoder out();

    /** Answers with this value, as a JSON string or array. */
    void stream(LargeValueBody large);

    /** Answers in parts. What has been written stays. */
    void defer(SlicedReplyWriter slice);

    /** Makes the later commands of the connection wait for the end of a write that is deferred. */
    default void holdLaterCommands() {}

    /** Answers when a queue or room has something, see {@link LongPollReply}. */
    void poll(DataTypeStore.Kind kind, List<byte[]> names, long waitMillis, LongPollReply poll);

    /** Answers when something outside the event loops has completed; {@code reply} then writes the result. */
    default <T> void await(CompletionStage<T> stage, Consumer<T> reply) {
        throw new SynapException(ErrorCode.NOT_SUPPORTED, "this command cannot wait on this transport");
    }

    /** As {@link #await}, for a change of accounts. It is answered also if it changes what its own client may do. */
    default <T> void awaitAccounts(CompletionStage<T> change, Consumer<T> reply) {
        await(change, reply);
    }

    /** Runs an action if the client disconnects or half-closes while it waits for the reply. */
    default void onDisconnect(Runnable action) {}

    /** Lets the client end an {@link #await} that takes nothing, by a cancel or a disconnect. The action stops the work. */
    default void onCancel(Runnable action) {
        onDisconnect(action);
    }

    /**
     * Ends the wait of an earlier request of the same connection, which is answered with CANCELLED.
     *
     * @return false if no such request waits; it has its usual reply then
     * @throws SynapException NOT_SUPPORTED on a transport without request IDs
     */
    default boolean cancel(String requestId) {
        throw new SynapException(
                ErrorCode.NOT_SUPPORTED, "a cancel needs a WebSocket (/ws); over HTTP, close the waiting request");
    }

    /** Whether the client's connection can receive events. If not, the client gets one answer. */
    default boolean isLive() {
        return false;
    }

    /**
     * The connection, for commands that subscribe.
     *
     * @throws SynapException NOT_SUPPORTED if the connection cannot receive events, see {@link #isLive}
     */
    default SubscriberSession live() {
        throw new SynapException(ErrorCode.NOT_SUPPORTED, "subscriptions need a WebSocket (/ws) or server-sent events");
    }

    /** Who is notified when an operation that continues after the answer has completed. */
    default OperationRequester requester() {
        return OperationRequester.NOBODY;
    }

    /**
     * As {@link #requester}, without rooms that the client may not write to. Clients add an ID to every request, so one without
     * this permission is no error.
     *
     * @throws SynapException NO_PERMISSION if it names another user and may not write to that user's room
     */
    default OperationRequester checkedRequester() {
        OperationRequester by = requester();
        EffectivePermissions rights = allowed().rights();
        if (rights.isUnlimited() || !by.isKnown()) {
            return by;
        }
        NativeByteString room = new NativeByteString();
        if (!by.userId().isEmpty()) {
            identity()
                    .rightsAs(by.userId())
                    .require(
                            PermissionDomain.STREAM,
                            Permission.WRITE,
                            room.set(OperationRequester.userRoom(by.userId())));
        }
        room.set(OperationRequester.requestRoom(by.requestId()));
        boolean mayWrite = rights.allow(PermissionDomain.STREAM, Permission.WRITE, room.address(), room.length());
        return new OperationRequester(by.requestId(), by.userId(), by.hasRequestRoom() && mayWrite);
    }

    /** Records whether the command has created something. REST then answers 201 instead of 200. */
    default void created(boolean created) {}

    /** Records the version that the command has written. REST sends it as a header and as the entity tag. */
    default void version(long version) {}

    /** Counts the command as one that found nothing to read or to receive. */
    void missed();

    /** Answers that there is nothing to read, and counts it as {@link #missed}. */
    void absent(String message);

    /** Whether it may delete an internal room or queue. */
    default boolean isForced() {
        return arguments().flag("force") || identity().equals(ClientIdentity.SERVER);
    }
}
