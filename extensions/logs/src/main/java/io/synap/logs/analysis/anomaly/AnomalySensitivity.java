package io.synap.logs.analysis.anomaly;

import io.synap.extension.command.ExtensionRequest;
import java.util.Locale;

/** How little evidence makes a finding. */
public enum AnomalySensitivity {
    LOW(0.0001, 0.002, 2),
    MEDIUM(0.05, 0.01, 5),
    HIGH(2, 0.05, 50);

    /** How often all tests of one kind together may succeed by chance. */
    final double chance;
    /** The largest share that is rare. */
    final double rare;
    /** The most cases that are an exception. */
    final int few;

    AnomalySensitivity(double chance, double rare, int few) {
        this.chance = chance;
        this.rare = rare;
        this.few = few;
    }

    /** @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT */
    public static AnomalySensitivity of(String text) {
        for (AnomalySensitivity each : values()) {
            if (each.text().equals(text)) {
                return each;
            }
        }
        throw ExtensionRequest.invalid("sensitivity must be low, medium or high");
    }

    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The natural logarithm of the odds that one of so many tests must beat. */
    public double logOdds(double tests) {
        return Math.log(Math.max(100, tests) / chance);
    }

    /** The same in standard deviations. */
    double deviations(double tests) {
        return Math.sqrt(2 * logOdds(tests));
    }
}
