package io.synap.client.logs;

import io.synap.client.live.ItemReader;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireEvent;
import java.util.Optional;

/** Converts events of a tail to items. Stateless. */
final class LogTailDecoder implements ItemReader<TailItem> {
    @Override
    public Optional<TailItem> item(WireEvent event) {
        return switch (event.type()) {
            case "log-update" ->
                Optional.of(new TailItem.Logged(
                        LogRecord.read(event.get("record")), event.cursor().orElse("")));
            case "gap" -> Optional.of(new TailItem.Gap());
            default -> Optional.empty();
        };
    }

    @Override
    public Optional<TailItem> opened(Value description) {
        return description.get("recovered").flag() ? Optional.empty() : Optional.of(new TailItem.Gap());
    }
}
