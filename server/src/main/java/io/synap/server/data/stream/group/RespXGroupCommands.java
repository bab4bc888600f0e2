package io.synap.server.data.stream.group;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.SharedGroupOperation.Start;
import io.synap.server.data.stream.SharedGroupDescriptors;
import io.synap.server.data.stream.SharedGroupService;
import io.synap.server.data.stream.StreamIdCodec;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.SlicedCommandProgress;
import io.synap.server.transport.resp.SubcommandDispatcher;
import java.util.function.Supplier;

/**
 * XGROUP: creates, changes and deletes consumer groups and their consumers. In every subcommand, argument 2 is the room
 * (stream) and argument 3 the group; argument 4 is an ID or a consumer. Confined to one event loop.
 */
final class RespXGroupCommands {
    private static final String KEY_REQUIRED_MESSAGE =
            "The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM"
                    + " option to create an empty stream automatically.";

    private final RespConsumerGroupContext context;
    private final SharedGroupService groupService;
    private final StreamIdCodec id = new StreamIdCodec();
    private boolean createRoom;

    /** The ENTRIESREAD option of the current command; -1 for unknown. */
    private long entriesRead;

    RespXGroupCommands(RespConsumerGroupContext context) {
        this.context = context;
        this.groupService = context.groupService();
    }

    void register(RespCommandTable table) {
        SubcommandDispatcher subcommands = new SubcommandDispatcher("XGROUP");
        subcommands.add("CREATE", -5, "Create a group: <key> <group> <id|$> [MKSTREAM] [ENTRIESREAD n].", this::create);
        subcommands.add("SETID", -5, "Set the position of a group: <key> <group> <id|$>.", this::setId);
        subcommands.add("DESTROY", 4, "Delete a group: <key> <group>.", this::destroy);
        subcommands.add("CREATECONSUMER", 5, "Create a consumer: <key> <group> <consumer>.", this::createConsumer);
        subcommands.add("DELCONSUMER", 5, "Delete a consumer: <key> <group> <consumer>.", this::deleteConsumer);
        table.add(SharedGroupDescriptors.XGROUP, subcommands);
    }

    private void readOptions(RespCommandContext call, boolean creating) {
        createRoom = false;
        entriesRead = -1;
        int index = 5;
        while (index < call.count()) {
            if (creating && call.is(index, "MKSTREAM")) {
                createRoom = true;
                index++;
            } else if (call.is(index, "ENTRIESREAD") && index + 1 < call.count()) {
                entriesRead = call.integer(index + 1);
                if (entriesRead < -1) {
                    throw RespCommandContext.error("value for ENTRIESREAD must be positive or -1");
                }
                index += 2;
            } else {
                throw SubcommandDispatcher.wrongArguments(call, "XGROUP");
            }
        }
    }

    private void requireRoom(RespCommandContext call) {
        if (!context.reader().exists(call.checkedName(2))) {
            throw RespCommandContext.error(KEY_REQUIRED_MESSAGE);
        }
    }

    private void requireGroup(RespCommandContext call) {
        requireRoom(call);
        if (!context.exists(call, 2, 3)) {
            throw RespConsumerGroupContext.groupNotFoundInRoom(call, 2, 3);
        }
    }

    private void create(RespCommandContext call) {
        readOptions(call, /* creating= */ true);
        if (!context.reader().exists(call.checkedName(2)) && !createRoom) {
            throw RespCommandContext.error(KEY_REQUIRED_MESSAGE);
        }
        Start start = start(call, id.read(call.argument(4), 0));
        Supplier<OperationOutcome> create = () -> groupService.create(
                call.checkedName(2), call.argument(3), groupService.redisGroupConfig(), start, entriesRead, createRoom);
        OperationOutcome outcome = createRoom ? context.reader().writeCreatingRoom(call, 2, create) : create.get();
        if (outcome.rejection() == ErrorCode.ROOM_NOT_FOUND) {
            throw RespCommandContext.error(KEY_REQUIRED_MESSAGE);
        }
        reply(call, outcome);
    }

    /**
     * Returns the position in argument 4.
     *
     * @param isId whether the caller has successfully parsed it into {@link #id}
     */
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
        readOptions(call, /* creating= */ false);
        requireGroup(call);
        Start start = start(call, id.readBound(call.argument(4), 0));
        reply(call, groupService.setPosition(call.checkedName(2), call.argument(3), start, entriesRead));
    }

    private static void reply(RespCommandContext call, OperationOutcome outcome) {
        if (!call.replyIfRejected(outcome)) {
            call.reply().ok();
        }
    }

    private void destroy(RespCommandContext call) {
        requireRoom(call);
        OperationOutcome outcome = groupService.delete(call.checkedName(2), call.argument(3));
        call.reply().integer(outcome.applied());
    }

    private void createConsumer(RespCommandContext call) {
        requireGroup(call);
        OperationOutcome outcome = groupService.createConsumer(call.checkedName(2), call.argument(3), call.argument(4));
        if (!call.replyIfRejected(outcome)) {
            call.reply().integer(outcome.number());
        }
    }

    /**
     * Removes the consumer's pending events in steps. After a return without a reply, the command continues in the next
     * time slice.
     */
    private void deleteConsumer(RespCommandContext call) {
        requireGroup(call);
        SlicedCommandProgress progress = call.getOrCreateProgress();
        while (true) {
            OperationOutcome outcome = groupService.deleteConsumerStep(
                    call.checkedName(2), call.argument(3), call.argument(4), /* requeuesPending= */ false);
            if (outcome.rejection() == ErrorCode.CONSUMER_NOT_FOUND) {
                break;
            }
            if (call.replyIfRejected(outcome)) {
                return;
            }
            progress.add((int) outcome.number());
            // 0 means that the deletion is complete.
            if (outcome.itemNumber(0) == 0) {
                break;
            }
            if (call.postponeIfSliceOver((int) outcome.number())) {
                return;
            }
        }
        call.reply().integer(progress.total());
    }
}
