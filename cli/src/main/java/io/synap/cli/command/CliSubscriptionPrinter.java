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

/** Prints the events of subscriptions, with options that end it. Stateless. */
public final class CliSubscriptionPrinter {
    private static final CliParameter<Long> COUNT =
            CliParameter.number("-n, --count N", "", "Stop after N events.").withDefault(0L);
    private static final CliParameter<Duration> TIME =
            CliParameter.time("--for TIME", "", "Stop after a time such as 10s.");

    public static final List<CliParameter<?>> ALL = List.of(COUNT, TIME);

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
        return follow(run, run.client().events(command, request.make()), event -> {
            if (event.type().equals(OPENED)) {
                noteOpened(output, event, note);
                return false;
            }
            output.described(valueOf(event), format.text(output.style(), event));
            output.flush();
            return !event.type().equals("gap");
        });
    }

    /** Prints the note for the first event of a subscription, and whether it starts later than it should. */
    public static void noteOpened(CliOutput output, WireEvent opened, String note) {
        output.note(note);
        if (opened.get("recovered") instanceof Value.Flag(var recovered) && !recovered) {
            output.note("earlier events are no longer kept");
        }
    }

    /** Passes events to a handler until the options end it. */
    public static <T> int follow(
            CliInvocation run, Flow.Publisher<T> source, CliSubscriptionReader.ItemHandler<T> taker) {
        return CliSubscriptionReader.run(source, run.get(COUNT), run.find(TIME), taker);
    }

    /** An event as one object. */
    public static Value valueOf(WireEvent event) {
        Map<String, Value> members = new LinkedHashMap<>();
        members.put("type", new Value.Text(event.type()));
        event.cursor().ifPresent(cursor -> members.put("cursor", new Value.Text(cursor)));
        members.putAll(event.members());
        return new Value.Structure(members);
    }
}
