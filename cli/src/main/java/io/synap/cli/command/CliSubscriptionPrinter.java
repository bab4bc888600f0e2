package io.synap.cli.command;

import io.synap.cli.output.AnsiStyle;
import io.synap.cli.output.CliOutput;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireEvent;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Flow;

/**
 * Prints the events of a subscription until it ends or the {@code --count} or {@code --for} limit is reached.
 * Stateless.
 */
public final class CliSubscriptionPrinter {
    private static final CliParameter<Long> COUNT =
            CliParameter.number("-n, --count N", "", "Stop after N events.").withDefault(0L);
    private static final CliParameter<Duration> TIME =
            CliParameter.time("--for TIME", "", "Stop after a time such as 10s.");

    public static final List<CliParameter<?>> STOP_OPTIONS = List.of(COUNT, TIME);

    private static final String OPENED = "opened";

    private CliSubscriptionPrinter() {}

    /** Describes an event on one line, with escaped control characters. */
    @FunctionalInterface
    public interface EventFormat {
        String text(AnsiStyle style, WireEvent event);
    }

    /** Subscribes, prints the note once the subscription is open, and then each event. */
    public static int print(
            CliInvocation run, String command, CliRequestBuilder request, String note, EventFormat format) {
        CliOutput output = run.output();
        return follow(run, run.client().events(command, request.build()), event -> {
            if (event.type().equals(OPENED)) {
                noteOpened(output, event, note);
                return false;
            }
            output.styledEvent(valueOf(event), format.text(output.style(), event));
            output.flush();
            // A gap only reports missed events, so it does not count toward --count.
            return !event.type().equals("gap");
        });
    }

    /**
     * Prints the note for a subscription's {@code opened} event, and warns if the requested start is no longer
     * retained.
     */
    public static void noteOpened(CliOutput output, WireEvent opened, String note) {
        output.note(note);
        if (opened.get("recovered") instanceof Value.Flag(var recovered) && !recovered) {
            output.note("earlier events are no longer retained");
        }
    }

    /** Passes events to a handler until the {@code --count} or {@code --for} limit is reached. */
    public static <T> int follow(
            CliInvocation run, Flow.Publisher<T> source, CliSubscriptionReader.ItemHandler<T> handler) {
        return CliSubscriptionReader.run(source, run.get(COUNT), run.find(TIME), handler);
    }

    /** Converts an event to one object with its type, cursor and fields. */
    public static Value valueOf(WireEvent event) {
        Map<String, Value> members = new LinkedHashMap<>();
        members.put("type", new Value.Text(event.type()));
        event.cursor().ifPresent(cursor -> members.put("cursor", new Value.Text(cursor)));
        members.putAll(event.members());
        return new Value.Structure(members);
    }
}
