package io.synap.server.transport.resp;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.node.KeyChangeNotifier;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.transport.resp.key.RespKeyArguments;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The state of CLIENT TRACKING ON. Confined to the event loop of its connection, except the methods of a cache. */
public final class ClientTrackingState implements KeyChangeNotifier.Cache {
    /** Which keys a client hears of. */
    public enum Mode {
        /** Those that it has read. */
        READ,
        /** Those that it has read after CLIENT CACHING YES. */
        OPTIN,
        /** Those that it has read, except after CLIENT CACHING NO. */
        OPTOUT,
        /** Those with one of its prefixes. */
        BCAST
    }

    /**
     * The arguments of CLIENT TRACKING ON.
     *
     * @param redirect the id of the connection that gets the messages; 0 for the own one
     */
    public record Options(Mode mode, List<byte[]> prefixes, boolean noLoop, long redirect) {}

    private final KeyChangeNotifier changes;
    private final RespConnectionRegistry clients;
    /** Null after the end, because the table of names can keep this object for long. */
    private volatile @Nullable RespConnection connection;

    private volatile Options options;
    private volatile boolean redirectBroken;
    /** The number of commands for which CLIENT CACHING holds, itself included. */
    private int cachingCommands;

    public ClientTrackingState(RespConnection connection, Options options) {
        this.changes = connection.loop().node().keyChanges();
        this.clients = connection.loop().shared().clients();
        this.connection = connection;
        this.options = options;
    }

    public Options options() {
        return options;
    }

    /** Starts, or continues with other options. */
    public void start(Options next) {
        options = next;
        redirectBroken = false;
        changes.add(this, next.mode == Mode.BCAST);
    }

    void end() {
        connection = null;
        changes.remove(this);
    }

    public boolean isRedirectBroken() {
        return redirectBroken;
    }

    /** CLIENT CACHING: reverses the default of OPTIN or OPTOUT for the next command or transaction. */
    public void caching() {
        cachingCommands = 2;
    }

    /** Whether CLIENT CACHING holds for the present command. */
    public boolean isCaching() {
        return cachingCommands > 0;
    }

    /** A command or a transaction has ended. */
    void endCommand() {
        cachingCommands = Math.max(0, cachingCommands - 1);
    }

    /** Remembers the keys of a command before it reads them. */
    void beforeCommand(RespCommandContext call, RespCommandEntry command) {
        Mode mode = options.mode;
        boolean tracks = mode == Mode.READ || mode == (isCaching() ? Mode.OPTIN : Mode.OPTOUT);
        // The commands of a script come here one by one.
        if (!tracks
                || !command.spec().has(RedisCommandFlag.READONLY)
                || command.spec().family() == CommandFamily.SCRIPT) {
            return;
        }
        RespArguments arguments = call.arguments();
        for (int key : RespKeyArguments.keys(command.spec().keys(), arguments, 0)) {
            if (call.allowed().contains(call.argument(key))) {
                changes.track(this, call.key(key), arguments.length(key));
            }
        }
    }

    /** A client that has lost its permission since it read a name is still told to drop it. */
    @Override
    public boolean observes(Bytes name, int database, boolean isRoom) {
        RespConnection own = connection;
        if (own == null) {
            return true;
        }
        byte[] key = name.toArray();
        EffectivePermissions rights = own.client().identity().rights();
        return mayRead(rights, key, isRoom) || !mayRead(rights, key, !isRoom);
    }

    @Override
    public void changed(Bytes name, int database) {
        RespConnection own = connection;
        if (own != null && !skipsOwnWrite(own)) {
            sendInvalidation(own, name, null);
        }
    }

    @Override
    public void broadcast(Bytes name, boolean isRoom) {
        RespConnection own = connection;
        if (own == null || skipsOwnWrite(own)) {
            return;
        }
        byte[] key = name.toArray();
        for (byte[] prefix : options.prefixes) {
            if (Bytes.startsWith(key, prefix) && mayRead(own.client().identity().rights(), key, isRoom)) {
                sendInvalidation(own, name, Bytes.of(prefix));
            }
        }
    }

    private boolean skipsOwnWrite(RespConnection own) {
        return options.noLoop && own.loop().eventLoop().inEventLoop() && own.isInBatch();
    }

    private void sendInvalidation(RespConnection own, Bytes name, @Nullable Bytes prefix) {
        TrackingInvalidationQueue target = target(own);
        if (target != null) {
            target.add(name, prefix);
        }
    }

    private static boolean mayRead(EffectivePermissions rights, byte[] name, boolean isRoom) {
        return rights.allow(isRoom ? PermissionDomain.STREAM : PermissionDomain.KV, Permission.READ, name);
    }

    @Override
    public void allChanged() {
        RespConnection own = connection;
        TrackingInvalidationQueue target = own == null ? null : target(own);
        if (target != null) {
            target.addAll();
        }
    }

    /** Another user must not get names, nor messages that it does not expect. Thread-safe. */
    public static boolean mayRedirect(RespClientState from, RespClientState to) {
        ClientIdentity source = from.identity();
        ClientIdentity target = to.identity();
        return source.rights().isUnlimited()
                || (source.account().equals(target.account()) && source.user().equals(target.user()));
    }

    /** A redirect is broken if its target has closed, or if either connection has logged in as another user. */
    private @Nullable TrackingInvalidationQueue target(RespConnection own) {
        long redirect = options.redirect;
        RespConnection target = redirect == 0 ? own : clients.byId(redirect);
        if (target != null && (redirect == 0 || mayRedirect(own.client(), target.client()))) {
            return target.client().invalidations(target);
        }
        redirectBroken = true;
        own.client().invalidations(own).addBrokenRedirect(redirect);
        return null;
    }
}
