package io.synap.extension.redaction;

import com.google.re2j.Pattern;
import java.util.Map;

/**
 * The data to redact beside secrets. Immutable.
 *
 * @param personal whether personal data is
 * @param patterns those of the operator, by the name that their placeholders get
 */
public record RedactionSettings(boolean personal, Map<String, Pattern> patterns) {

    public static final RedactionSettings DEFAULT = new RedactionSettings(true, Map.of());
}
