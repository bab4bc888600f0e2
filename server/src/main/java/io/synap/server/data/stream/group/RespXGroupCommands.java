package io.synap.server.data.stream.group;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.SharedGroupOperation.Start;
import io.synap.server.data.stream.SharedGroupDescriptors;
import io.synap.server.data.stream.SharedGroupService;
import io.synap.server.data.stream.StreamIdCodec;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.SlicedCommandProgress;
import io.synap.server.transport.resp.SubcommandDispatcher;
import java.util.function.Supplier;

/** XGROUP: creates, changes and deletes groups and their consumers. Confined to one event loop. */
final class RespXGroupCommands {
    private static final String NO_KEY =
            "The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM"
                    + " option to create an empty stream automatically.";

    private final RespConsumerGroupContext scope;
    private final SharedGroupService groups;
    private final StreamIdCodec id = new StreamIdCodec();
    private boolean createRoom;
    private long entriesRead;

    RespXGroupCommands(RespConsumerGroupContext scope) {
        this.scope = scope;
        this.groups = scope.commands();
    }

    void register(RespCommandTable table) {
        SubcommandDispatcher group = new SubcommandDispatcher("XGROUP");
        group.add("CREATE", -5, "Create a group: <key> <group> <id|$> [MKSTREAM] [ENTRIESREAD n].", this::create);
        group.add("SETID", -5, "Set the position of a group: <key> <group> <id|$>.", this::setId);
        group.add("DESTROY", 4, "Delete a group: <key> <group>.", this::destroy);
        group.add("CREATECONSUMER", 5, "Create a consumer: <key> <group> <consumer>.", this::createConsumer);
        group.add("DELCONSUMER", 5, "Delete a consumer: <key> <group> <consumer>.", this::deleteConsumer);
        table.add(SharedGroupDescriptors.XGROUP, group);
    }

    private void readOptions(RespCommandContext call, boolean creating) {
        createRoom = false;
        entriesRead = -1;
        int at = 5;
        while (at < call.count()) {
            if (creating && call.is(at, "MKSTREAM")) {
                createRoom = true;
                at++;
            } else if (call.is(at, "ENTRIESREAD") && at + 1 < call.count()) {
                entriesRead = call.integer(at + 1);
                if (entriesRead < -1) {
                    throw RespCommandContext.error("value for ENTRIESREAD must be positive or -1");
                }
                at += 2;
            } else {
                throw SubcommandDispatcher.wrongArguments(call, "XGROUP");
            }
        }
    }

    private void requireRoom(RespCommandContext call) {
        if (!scope.reader().exists(call.nameAt(2))) {
            throw RespCommandContext.error(NO_KEY);
        }
    }

    private void requireGroup(RespCommandContext call) {
        requireRoom(call);
        if (!scope.exists(call, 2, 3)) {
            throw RespConsumerGroupContext.missingInRoom(call, 2, 3);
        }
    }

    private void create(RespCommandContext call) {
        readOptions(call, true);
        if (!scope.reader().exists(call.nameAt(2)) && !createRoom) {
            throw RespCommandContext.error(NO_KEY);
        }
        Start start = start(call, id.read(call.argument(4), 0));
        Supplier<OperationOutcome> create =
                () -> groups.create(call.nameAt(2), call.argument(3), groups.plain(), start, entriesRead, createRoom);
        OperationOutcome outcome = createRoom ? scope.reader().creating(call, 2, create) : create.get();
        if (outcome.rejection() == ErrorCode.ROOM_NOT_FOUND) {
            throw RespCommandContext.error(NO_KEY);
        }
        reply(call, outcome);
    }

    private Start start(RespCommandContext call, boolean isId) {
        if (call.is(4, "$")) {
            return new Start.Last();
        }
        if (!isId) {
            throw new SynapException(ErrorCode.INVALID_EVENT_ID);
        }
        return new Start.AfterId(id.millis(), id.sequence());
    }

    private void setId(RespCommandContext call) {
        readOptions(call, false);
        requireGroup(call);
        Start start = start(call, id.readBound(call.argument(4), 0));
        reply(call, groups.setPosition(call.nameAt(2), call.argument(3), start, entriesRead));
    }

    private static void reply(RespCommandContext call, OperationOutcome outcome) {
        if (!call.rejected(outcome)) {
            call.reply().ok();
        }
    }

    private void destroy(RespCommandContext call) {
        requireRoom(call);
        OperationOutcome outcome = groups.delete(call.nameAt(2), call.argument(3));
        call.reply().integer(outcome.applied());
    }

    private void createConsumer(RespCommandContext call) {
        requireGroup(call);
        OperationOutcome outcome = groups.createConsumer(call.nameAt(2), call.argument(3), call.argument(4));
        if (!call.rejected(outcome)) {
            call.reply().integer(outcome.number());
        }
    }

    private void deleteConsumer(RespCommandContext call) {
        requireGroup(call);
        SlicedCommandProgress progress = call.progress();
        while (true) {
            OperationOutcome outcome = groups.deleteConsumer(call.nameAt(2), call.argument(3), call.argument(4), false);
            if (outcome.rejection() == ErrorCode.CONSUMER_NOT_FOUND) {
                break;
            }
            if (call.rejected(outcome)) {
                return;
            }
            progress.add((int) outcome.number());
            if (outcome.itemNumber(0) == 0) {
                break;
            }
            if (call.isSliceOver((int) outcome.number())) {
                return;
            }
        }
        call.reply().integer(progress.total());
    }
}
