package io.synap.protocol.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class CommandGroupTest {
    private static final Field QUEUE = Field.string("queue", "");

    private final CommandGroup all = new CommandGroup(CommandFamily.QUEUE);

    @Test
    void argumentsSharedByASubgroupOfCommandsAreNotAddedToOtherCommands() {
        CommandSpec push = all.withDefaults(command -> command.takes(QUEUE))
                .write("queue.push", "")
                .takes(CommonCommandFields.LIMIT);
        CommandSpec list = all.read("queue.list", "");

        assertThat(CommandGroup.commandsOf(all)).containsExactly(push, list);
        assertThat(push.argumentSchema().names()).containsExactly("queue", "limit");
        assertThat(list.argumentSchema().names()).isEmpty();
    }

    @Test
    void registeredCommandSpecIsFrozenButRenamedCopyIsMutable() {
        all.read("queue.list", "");
        CommandSpec list = CommandGroup.commandsOf(all).getFirst();

        assertThatThrownBy(list::withoutLogin).isInstanceOf(IllegalStateException.class);
        assertThat(list.renamed("queue.open").withoutLogin().flags()).contains(RedisCommandFlag.NO_AUTH);
        assertThat(list.flags()).containsExactly(RedisCommandFlag.READONLY);
    }
}
