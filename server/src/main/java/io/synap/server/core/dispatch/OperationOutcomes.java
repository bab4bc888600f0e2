package io.synap.server.core.dispatch;

import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.value.ResultEncoder;
import java.util.List;

/** Turns the outcomes of the engine's operations into errors and results. Stateless. */
public final class OperationOutcomes {
    private OperationOutcomes() {}

    /** Returns the outcome, or throws its rejection. */
    public static OperationOutcome checked(OperationOutcome outcome) {
        ErrorCode rejection = outcome.rejection();
        if (rejection != null) {
            throw new SynapException(rejection);
        }
        return outcome;
    }

    /** Writes the result of each item, and how many succeeded and failed. */
    public static void writeItems(CommandCall call, String itemName, List<String> items, OperationOutcome outcome) {
        ResultEncoder out = call.out();
        int succeeded = 0;
        out.beginObject().name("results").beginArray();
        for (int i = 0; i < outcome.count(); i++) {
            ErrorCode error = outcome.itemError(i);
            out.beginObject().name(itemName).text(items.get(i));
            out.name("success").flag(error == null);
            if (error == null) {
                succeeded++;
            } else {
                call.onItemRefused(i, new SynapException(error));
                out.name("code").text(error.name()).name("error").text(error.message());
            }
            out.endObject();
        }
        out.endArray().name("done").number(succeeded);
        out.name("refused").number(outcome.count() - (long) succeeded).endObject();
    }
}
