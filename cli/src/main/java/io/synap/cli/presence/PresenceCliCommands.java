package io.synap.cli.presence;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliSubscriptionPrinter;
import io.synap.cli.event.CliEventFormatter;
import io.synap.cli.output.CliOutput;
import io.synap.cli.output.TableColumns;
import java.util.Set;

/** The CLI commands for room presence. Stateless. */
public final class PresenceCliCommands {
    private static final Set<String> PRESENCE_EVENTS = Set.of("join", "leave", "presence", "deleted");

    private static final CliParameter<String> ROOM = CliParameter.text("ROOM", "room", "");

    private static final TableColumns MEMBERS =
            new TableColumns("member", "info", "connections").instant("since", "since");

    private PresenceCliCommands() {}

    public static CliCommandGroup group() {
        CliCommandGroup presence =
                new CliCommandGroup("presence", "Presence: show the members of rooms, or join a room.");
        presence.command("list", "List the members of a room.", ROOM).lists("presence.list", MEMBERS);
        presence.command(
                        "join",
                        "Join a room until interrupted, and print members that join and leave. The room does not need"
                                + " to exist.")
                .with(ROOM)
                .with(CliParameter.text("MEMBER", "member", ""))
                .with(CliParameter.json("--info JSON", "info", "Information that other members see."))
                .with(CliSubscriptionPrinter.STOP_OPTIONS)
                .runs(run -> CliSubscriptionPrinter.print(
                        run,
                        "presence.join",
                        run.request().flag("watch", true),
                        "in the room; press Ctrl-C to stop",
                        CliEventFormatter::describe));
        presence.command("watch", "Print members that join and leave a room, until interrupted. The room must exist.")
                .with(ROOM)
                .with(CliSubscriptionPrinter.STOP_OPTIONS)
                .runs(PresenceCliCommands::watch);
        return presence;
    }

    /** Prints only presence events, and skips the room's regular events on the same subscription. */
    private static int watch(CliInvocation run) {
        CliOutput output = run.output();
        return CliSubscriptionPrinter.follow(
                run,
                run.client()
                        .events(
                                "stream.subscribe",
                                run.request().flag("presence", true).build()),
                event -> {
                    if (event.type().equals("opened")) {
                        output.note("watching the room; press Ctrl-C to stop");
                    }
                    if (!PRESENCE_EVENTS.contains(event.type())) {
                        return false;
                    }
                    output.styledEvent(
                            CliSubscriptionPrinter.valueOf(event), CliEventFormatter.describe(output.style(), event));
                    output.flush();
                    return true;
                });
    }
}
