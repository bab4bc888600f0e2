package io.synap.server.resp;

import io.synap.protocol.memory.Memory;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.command.AllowedNames;
import io.synap.server.command.CommandFlag;
import io.synap.server.node.Access;
import io.synap.server.script.Control;
import io.synap.server.script.Host;
import io.synap.server.script.Output;
import io.synap.server.security.Identity;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Executes the commands of one script in its shard transaction. Confined to one event loop, which reuses it. */
final class ScriptCalls implements Host {

    private static final String NOT_LOCAL = "ERR Script attempted to access a non local key in a cluster node";

    /** Redis refuses them in scripts. The catalogue has no flags for commands with subcommands. */
    private static final Set<String> REFUSED =
            Set.of("client", "config", "script", "function", "monitor", "wait", "waitaof");

    private final RespLoop loop;
    private final Access access;
    private final Output own = new Output();

    private final Control control;

    private @Nullable Caller caller;

    private boolean readsOnly;
    private boolean hasWritten;

    private boolean hasOneSlot;

    private int slot;
    private int database;

    ScriptCalls(RespLoop loop, Control control) {
        this.control = control;
        this.loop = loop;
        this.access = loop.access();
    }

    /**
     * @param slotOfKeys that of the declared keys
     * @param oneSlot see {@link SameSlot#binds}
     */
    void begin(Caller from, boolean mayOnlyRead, int slotOfKeys, boolean oneSlot) {
        slot = slotOfKeys;
        hasOneSlot = oneSlot;
        caller = from;
        readsOnly = mayOnlyRead;
        hasWritten = false;
        database = from.client().database();
    }

    private Caller caller() {
        return Objects.requireNonNull(caller);
    }

    @Override
    public long call(RespArguments arguments, boolean resp3) {
        Command command = loop.commands().find(arguments);
        if (command == null) {
            return error("ERR Unknown Redis command called from script");
        }
        if (!command.accepts(arguments.count())) {
            return error("ERR Wrong number of args calling Redis command from script");
        }
        if (command.spec().has(CommandFlag.NOSCRIPT)
                || (!command.spec().keys().any() && REFUSED.contains(command.lowerName()))) {
            return error("ERR This Redis command is not allowed from script");
        }
        boolean writes = command.writes() || command.publishes();
        if (writes && readsOnly) {
            return error("ERR Write commands are not allowed from read-only scripts.");
        }
        if (caller().client().knowsSlots()) {
            int used = SameSlot.of(command, arguments);
            if (used == SameSlot.SEVERAL) {
                return error(NOT_LOCAL);
            }
            if (hasOneSlot && SameSlot.both(slot, used) == SameSlot.SEVERAL) {
                return error("ERR Script attempted to access keys that do not hash to the same slot");
            }
            slot = SameSlot.both(slot, used);
        }
        if (writes && !hasWritten && !control.beginWriting()) {
            return error("ERR the script was stopped");
        }
        hasWritten |= writes;
        long reply = capture(command, arguments, resp3);
        return Memory.getByte(reply) == '-' ? reworded(reply) : reply;
    }

    /** SELECT applies only to the script. */
    private long capture(Command command, RespArguments arguments, boolean resp3) {
        ClientState client = caller().client();
        int outside = client.database();
        client.select(database);
        control.inCommand(true);
        try {
            return loop.atomic().capture(caller(), command, arguments, resp3);
        } finally {
            control.inCommand(false);
            database = client.database();
            client.select(outside);
            access.select(outside);
        }
    }

    /** A client must not follow a redirection and run the script again. */
    private long reworded(long reply) {
        String line =
                new String(Memory.toArray(reply + 1, loop.atomic().capturedLength() - 3), StandardCharsets.ISO_8859_1);
        if (line.startsWith("MOVED ") || line.startsWith("CROSSSLOT ") || line.startsWith("TRYAGAIN ")) {
            return error(NOT_LOCAL);
        }
        return line.startsWith("NOPERM ")
                ? error("ERR ACL failure in script: " + line.substring("NOPERM ".length()))
                : reply;
    }

    @Override
    public long check(RespArguments arguments) {
        Command command = loop.commands().find(arguments);
        if (command == null) {
            return error("ERR Invalid command passed to redis.acl_check_cmd()");
        }
        Identity identity = caller().client().identity();
        AllowedNames names = AllowedNames.of(command.spec(), identity.rights());
        List<Integer> named = command.publishes() && arguments.count() > 1
                ? List.of(1)
                : CommandCommands.keys(command.spec().keys(), arguments, 0);
        boolean isAllowed = command.spec().admits(identity)
                && named.stream().allMatch(key -> names.contains(arguments.address(key), arguments.length(key)));
        return line(isAllowed ? ":1" : ":0");
    }

    private long error(String message) {
        return line("-" + message);
    }

    private long line(String text) {
        return own.clear().put(text + "\r\n").address();
    }
}
