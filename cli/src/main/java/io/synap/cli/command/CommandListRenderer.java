package io.synap.cli.command;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Help.Column;
import picocli.CommandLine.Help.Column.Overflow;
import picocli.CommandLine.Help.TextTable;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Lists the top-level commands in the help, grouped by task. Stateless. */
public final class CommandListRenderer implements IHelpSectionRenderer {
    private record Section(String heading, List<String> commands) {
        Section(String heading, String commands) {
            this(heading, List.of(commands.split(" ", -1)));
        }
    }

    private static final List<Section> SECTIONS = List.of(
            new Section(
                    "Keys and collections",
                    "kv hash list set sortedset bitmap hyperloglog geospatial script limit watch changes"),
            new Section("Queues, jobs and events", "queue jobs stream topic group pubsub presence"),
            new Section("Logs and API monitoring", "logs requests traffic trace replay"),
            new Section("Run a server or a cluster", "demo server config cluster replica"),
            new Section("Monitor a server", "health info metrics clients audit slowlog performance profile benchmark"),
            new Section("Back up and migrate", "backup restore snapshot erase doctor import export"),
            new Section("Accounts", "user key role"),
            new Section("This program", "shell command completion exit-codes version help"));

    private static final int INDENT = 2;
    private static final int NAME_COLUMN_WIDTH = 14;

    private CommandListRenderer() {}

    /** Replaces the list of commands in the help of this command, but not in that of its subcommands. */
    public static void installIn(CommandLine root) {
        UsageMessageSpec usage = root.getCommandSpec().usageMessage();
        usage.commandListHeading("");
        usage.sectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, new CommandListRenderer());
    }

    @Override
    public String render(Help help) {
        Map<String, Help> remaining = new LinkedHashMap<>();
        help.subcommands()
                .values()
                .forEach(command -> remaining.put(command.commandSpec().name(), command));
        StringBuilder text = new StringBuilder();
        for (Section section : SECTIONS) {
            text.append(render(help, section, remaining));
            section.commands().forEach(remaining::remove);
        }
        return text + render(help, new Section("Other commands", List.copyOf(remaining.keySet())), remaining);
    }

    /** Omits commands that do not exist, as those that start a server do not in the shell. */
    private static String render(Help help, Section section, Map<String, Help> commands) {
        int width = help.commandSpec().usageMessage().width();
        TextTable table = TextTable.forColumns(
                help.colorScheme(),
                new Column(INDENT + NAME_COLUMN_WIDTH, INDENT, Overflow.SPAN),
                new Column(width - INDENT - NAME_COLUMN_WIDTH, 0, Overflow.WRAP));
        for (String name : section.commands()) {
            Help command = commands.get(name);
            if (command != null) {
                String[] description = command.commandSpec().usageMessage().description();
                table.addRowValues(
                        command.commandNamesText(", "),
                        help.colorScheme().text(description.length == 0 ? "" : description[0]));
            }
        }
        return table.rowCount() == 0 ? "" : help.createHeading("%n%s:%n", section.heading()) + table;
    }
}
