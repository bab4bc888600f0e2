package io.synap.server.transport.resp;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.node.KeyChangeNotifier;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.transport.resp.key.RespKeyArguments;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The client-side caching state of a connection with CLIENT TRACKING ON. Confined to the connection's event loop,
 * except for the methods of {@link KeyChangeNotifier.Cache}.
 */
public final class ClientTrackingState implements KeyChangeNotifier.Cache {
    /** Selects the keys for which a client gets invalidation messages. */
    public enum Mode {
        /** The keys that the client has read. */
        READ,
        /** The keys that the client has read after CLIENT CACHING YES. */
        OPTIN,
        /** The keys that the client has read, except after CLIENT CACHING NO. */
        OPTOUT,
        /** The keys that start with one of the client's prefixes. */
        BCAST
    }

    /**
     * The arguments of CLIENT TRACKING ON.
     *
     * @param redirect the id of the connection that gets the invalidations; 0 for this connection
     */
    public record Options(Mode mode, List<byte[]> prefixes, boolean noLoop, long redirect) {}

    private final KeyChangeNotifier notifier;
    private final RespConnectionRegistry connectionRegistry;
    /** Cleared when tracking ends, because the tracking table can retain this object for a long time. */
    private volatile @Nullable RespConnection connection;

    private volatile Options options;
    private volatile boolean redirectBroken;
    /** The remaining number of commands to which CLIENT CACHING applies, including that command itself. */
    private int cachingCommands;

    public ClientTrackingState(RespConnection connection, Options options) {
        this.notifier = connection.loop().node().keyChanges();
        this.connectionRegistry = connection.loop().shared().connectionRegistry();
        this.connection = connection;
        this.options = options;
    }

    public Options options() {
        return options;
    }

    /** Starts tracking, or changes its options. */
    public void start(Options next) {
        options = next;
        redirectBroken = false;
        notifier.add(this, next.mode == Mode.BCAST);
    }

    void end() {
        connection = null;
        notifier.remove(this);
    }

    public boolean isRedirectBroken() {
        return redirectBroken;
    }

    /** CLIENT CACHING: reverses the default of OPTIN or OPTOUT for the next command or transaction. */
    public void applyCachingOverride() {
        // Count CLIENT CACHING itself and the next command.
        cachingCommands = 2;
    }

    /** Returns whether CLIENT CACHING applies to the current command. */
    public boolean isCaching() {
        return cachingCommands > 0;
    }

    /** Called when a command or a transaction has ended. */
    void endCommand() {
        cachingCommands = Math.max(0, cachingCommands - 1);
    }

    /** Remembers the keys of a command before it reads them. */
    void beforeCommand(RespCommandContext call, RespCommandEntry command) {
        Mode mode = options.mode;
        // OPTIN tracks only after CLIENT CACHING, and OPTOUT only without it.
        boolean tracks = mode == Mode.READ || mode == (isCaching() ? Mode.OPTIN : Mode.OPTOUT);
        // Scripts are skipped, because their commands are tracked individually.
        if (!tracks || !command.spec().isPlainRead()) {
            return;
        }
        RespArguments arguments = call.arguments();
        for (int key : RespKeyArguments.keys(command.spec().keys(), arguments, 0)) {
            if (call.accessFilter().contains(call.argument(key))) {
                byte[] name = call.checkedName(key).toArray();
                // A transaction reports its writes at its commit, and an earlier write must not end this tracking.
                call.access().onCommit(() -> notifier.track(this, name));
            }
        }
    }

    /**
     * Hides a change only if the client may read this name as a key but not as a room (stream), or the reverse, and the
     * change concerns the forbidden kind. A client that may read neither has lost its permission since its read, and
     * still gets the invalidation.
     */
    @Override
    public boolean observes(Bytes name, int database, boolean isRoom) {
        RespConnection owner = connection;
        if (owner == null) {
            return true;
        }
        byte[] key = name.toArray();
        EffectivePermissions permissions = owner.client().identity().permissions();
        return mayRead(permissions, key, isRoom) || !mayRead(permissions, key, !isRoom);
    }

    @Override
    public void changed(Bytes name, int database) {
        RespConnection owner = connection;
        if (owner != null && !skipsOwnWrite(owner)) {
            sendInvalidation(owner, name, null);
        }
    }

    /** Sends an invalidation in BCAST mode for each prefix that matches, if the client may read the name. */
    @Override
    public void broadcast(Bytes name, boolean isRoom) {
        RespConnection owner = connection;
        if (owner == null
                || skipsOwnWrite(owner)
                || (isRoom && owner.loop().node().isReservedRoom(name))) {
            return;
        }
        byte[] key = name.toArray();
        for (byte[] prefix : options.prefixes) {
            if (Bytes.startsWith(key, prefix)
                    && mayRead(owner.client().identity().permissions(), key, isRoom)) {
                sendInvalidation(owner, name, Bytes.of(prefix));
            }
        }
    }

    /**
     * Implements NOLOOP. A change is the client's own if it happens on the client's event loop while its commands are
     * executing.
     */
    private boolean skipsOwnWrite(RespConnection owner) {
        return options.noLoop && owner.loop().eventLoop().inEventLoop() && owner.isInBatch();
    }

    private void sendInvalidation(RespConnection owner, Bytes name, @Nullable Bytes prefix) {
        TrackingInvalidationQueue target = invalidationQueue(owner);
        if (target != null) {
            target.add(name, prefix);
        }
    }

    private static boolean mayRead(EffectivePermissions permissions, byte[] name, boolean isRoom) {
        return permissions.allows(isRoom ? PermissionDomain.STREAM : PermissionDomain.KV, Permission.WATCH, name);
    }

    @Override
    public void allChanged() {
        RespConnection owner = connection;
        TrackingInvalidationQueue target = owner == null ? null : invalidationQueue(owner);
        if (target != null) {
            target.addInvalidateAll();
        }
    }

    /**
     * Returns whether invalidations may be redirected. Unless the source has all permissions, the target must be the
     * same user, so that other users get neither key names nor unexpected messages. Thread-safe.
     */
    public static boolean mayRedirect(RespClientState from, RespClientState to) {
        ClientIdentity source = from.identity();
        ClientIdentity target = to.identity();
        return source.permissions().isUnlimited()
                || (source.account().equals(target.account()) && source.user().equals(target.user()));
    }

    /**
     * Returns the queue for invalidations, or null if the redirect is broken: its target has closed, or either
     * connection has authenticated as another user.
     */
    private @Nullable TrackingInvalidationQueue invalidationQueue(RespConnection owner) {
        long redirect = options.redirect;
        RespConnection target = redirect == 0 ? owner : connectionRegistry.byId(redirect);
        if (target != null && (redirect == 0 || mayRedirect(owner.client(), target.client()))) {
            return target.client().getOrCreateInvalidationQueue(target);
        }
        redirectBroken = true;
        owner.client().getOrCreateInvalidationQueue(owner).addBrokenRedirect(redirect);
        return null;
    }
}
