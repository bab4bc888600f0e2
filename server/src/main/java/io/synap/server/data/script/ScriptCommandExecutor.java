package io.synap.server.data.script;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.node.HistoryMissException;
import io.synap.server.core.node.HistoryReader.LateMiss;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.transport.resp.CrossSlotCheck;
import io.synap.server.transport.resp.RespCaller;
import io.synap.server.transport.resp.RespClientState;
import io.synap.server.transport.resp.RespCommandEntry;
import io.synap.server.transport.resp.RespEventLoop;
import io.synap.server.transport.resp.stats.SlowLog;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Executes the commands of one script in its shard transaction. Confined to one event loop, which reuses it. */
final class ScriptCommandExecutor implements ScriptCommandHost {

    private static final String NOT_LOCAL = "ERR Script attempted to access a non local key in a cluster node";

    /** Redis refuses them in scripts. The catalogue has no flags for commands with subcommands. */
    private static final Set<String> REFUSED =
            Set.of("client", "config", "script", "function", "monitor", "wait", "waitaof");

    private final RespEventLoop loop;
    private final ShardAccessor access;
    private final ScriptOutputBuffer own = new ScriptOutputBuffer();

    private final ScriptExecutionControl control;

    private final ScriptQueueBackpressure backpressure;
    private String script = "";

    /** The arguments of the script's command. They are valid until it yields. */
    private @Nullable RespArguments request;

    private @Nullable List<byte[]> requestCopy;
    private @Nullable RespCaller caller;

    private @Nullable HistoryMissException awaited;

    private boolean readsOnly;
    private boolean hasWritten;

    private boolean hasOneSlot;

    private int slot;
    private int database;

    ScriptCommandExecutor(RespEventLoop loop, ScriptExecutionControl control, ScriptQueueBackpressure backpressure) {
        this.backpressure = backpressure;
        this.control = control;
        this.loop = loop;
        this.access = loop.access();
    }

    /**
     * @param slotOfKeys that of the declared keys
     * @param oneSlot whether all commands of the script must use one slot
     */
    void begin(RespCaller from, ScriptInvocation invocation, boolean mayOnlyRead, int slotOfKeys, boolean oneSlot) {
        script = invocation.name();
        request = invocation.arguments();
        requestCopy = null;
        slot = slotOfKeys;
        hasOneSlot = oneSlot;
        caller = from;
        readsOnly = mayOnlyRead;
        hasWritten = false;
        awaited = null;
        database = from.client().database();
    }

    /** Returns and forgets the miss for which the script has yielded; null if it was preempted. */
    @Nullable
    HistoryMissException takeMiss() {
        HistoryMissException miss = awaited;
        awaited = null;
        return miss;
    }

    /** The script's command, shortened as in the slow log. The first call must precede the script's first resumption. */
    List<byte[]> request() {
        if (requestCopy == null) {
            requestCopy = SlowLog.cut(Objects.requireNonNull(request));
        }
        return requestCopy;
    }

    private RespCaller caller() {
        return Objects.requireNonNull(caller);
    }

    @Override
    public long call(RespArguments arguments, boolean resp3) {
        RespCommandEntry command = loop.commands().find(arguments);
        if (command == null) {
            return error("ERR Unknown Redis command called from script");
        }
        if (!command.accepts(arguments.count())) {
            return error("ERR Wrong number of args calling Redis command from script");
        }
        if (command.spec().has(RedisCommandFlag.NOSCRIPT)
                || (!command.spec().keys().any() && REFUSED.contains(command.lowerName()))) {
            return error("ERR This Redis command is not allowed from script");
        }
        boolean writes = command.writes() || command.publishes();
        if (writes && readsOnly) {
            return error("ERR Write commands are not allowed from read-only scripts.");
        }
        if (caller().client().isClusterAware()) {
            int used = CrossSlotCheck.of(command, arguments);
            if (used == CrossSlotCheck.SEVERAL) {
                return error(NOT_LOCAL);
            }
            if (hasOneSlot && CrossSlotCheck.both(slot, used) == CrossSlotCheck.SEVERAL) {
                return error("ERR Script attempted to access keys that do not hash to the same slot");
            }
            slot = CrossSlotCheck.both(slot, used);
        }
        if (command.writes() && meetsBackpressure(command, arguments)) {
            access.transaction().noteError(new SynapException(ErrorCode.QUEUE_FULL), false);
            return error("QUEUEFULL a queue to which this script publishes is above its max_depth or max_bytes");
        }
        if (writes && !hasWritten && !control.beginWriting()) {
            return error("ERR the script was stopped");
        }
        hasWritten |= writes;
        long reply = capture(command, arguments, resp3);
        if (access.transaction().hasQueueOvershoot()) {
            backpressure.add(script, request(), Bytes.of(arguments.bytes(1)));
        }
        return reply != POSTPONED && RawMemory.getByte(reply) == '-' ? reworded(reply) : reply;
    }

    private boolean meetsBackpressure(RespCommandEntry command, RespArguments arguments) {
        if (access.transaction().hasWritten() || !backpressure.appliesTo(script)) {
            return false;
        }
        Bytes queue = command.spec().family() == CommandFamily.QUEUE ? Bytes.of(arguments.bytes(1)) : null;
        return backpressure.refuses(access, script, request(), queue);
    }

    /** SELECT applies only to the script. */
    private long capture(RespCommandEntry command, RespArguments arguments, boolean resp3) {
        RespClientState client = caller().client();
        int outside = client.database();
        client.select(database);
        control.inCommand(true);
        boolean suspends = control.canSuspendInCommand(access.transaction().allowsSuspension());
        access.historyReader().onLateMiss(suspends ? LateMiss.SUSPEND : LateMiss.BLOCK);
        try {
            return loop.atomic().capture(caller(), command, arguments, resp3);
        } catch (HistoryMissException miss) {
            if (!access.historyReader().isLate()) {
                throw miss;
            }
            awaited = miss;
            return POSTPONED;
        } finally {
            access.historyReader().onLateMiss(LateMiss.FAIL);
            control.inCommand(false);
            database = client.database();
            client.select(outside);
            access.select(outside);
        }
    }

    /** A client must not follow a redirection and run the script again. */
    private long reworded(long reply) {
        String line = new String(
                RawMemory.toArray(reply + 1, loop.atomic().capturedLength() - 3), StandardCharsets.ISO_8859_1);
        if (line.startsWith("MOVED ") || line.startsWith("CROSSSLOT ") || line.startsWith("TRYAGAIN ")) {
            return error(NOT_LOCAL);
        }
        return line.startsWith("NOPERM ")
                ? error("ERR ACL failure in script: " + line.substring("NOPERM ".length()))
                : reply;
    }

    @Override
    public long check(RespArguments arguments) {
        RespCommandEntry command = loop.commands().find(arguments);
        if (command == null) {
            return error("ERR Invalid command passed to redis.acl_check_cmd()");
        }
        ClientIdentity identity = caller().client().identity();
        ResourceAccessFilter names = ResourceAccessFilter.of(command.spec(), identity.rights());
        boolean isAllowed = AccessControl.admits(command.spec(), identity)
                && command.resourceNames(arguments).stream()
                        .allMatch(name -> names.contains(arguments.address(name), arguments.length(name)));
        if (command.publishesToRoom()) {
            isAllowed &= names.rights()
                    .allow(PermissionDomain.STREAM, Permission.WRITE, arguments.address(1), arguments.length(1));
        }
        return line(isAllowed ? ":1" : ":0");
    }

    private long error(String message) {
        return line("-" + message);
    }

    private long line(String text) {
        return own.clear().put(text + "\r\n").address();
    }
}
