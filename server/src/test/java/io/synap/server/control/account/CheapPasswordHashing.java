package io.synap.server.control.account;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Lowers the cost of Argon2 in the JVM of the tests. Server processes keep the full cost. JUnit applies this extension to all classes. */
public final class CheapPasswordHashing implements BeforeAllCallback, BeforeEachCallback {
    /** Marks a test that needs the cost of production, for example because logins must queue. */
    @Target(ElementType.METHOD)
    @Retention(RetentionPolicy.RUNTIME)
    public @interface FullCost {}

    private static final PasswordHash.Cost FULL = PasswordHash.cost;
    private static final PasswordHash.Cost CHEAP = new PasswordHash.Cost(256, 1);

    @Override
    public void beforeAll(ExtensionContext context) {
        PasswordHash.cost = CHEAP;
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        PasswordHash.cost = context.getRequiredTestMethod().isAnnotationPresent(FullCost.class) ? FULL : CHEAP;
    }
}
