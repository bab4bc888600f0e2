package io.synap.extension.redaction;

import com.google.re2j.Pattern;
import java.util.Map;

/**
 * Selects the data to redact in addition to secrets. Immutable.
 *
 * @param personal whether to redact personal data
 * @param patterns the operator's custom patterns, keyed by placeholder name
 */
public record RedactionSettings(boolean personal, Map<String, Pattern> patterns) {

    public static final RedactionSettings DEFAULT = new RedactionSettings(/* personal= */ true, Map.of());
}
