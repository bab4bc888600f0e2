package io.synap.server.control.account;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.lang.reflect.Method;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Lowers the cost of Argon2 in the JVM of the tests. Server processes keep the full cost. JUnit applies this extension to all classes. */
public final class CheapPasswordHashing implements BeforeAllCallback, BeforeEachCallback {
    /** Marks a test that needs the cost of production, for example because logins must queue. */
    @Target(ElementType.METHOD)
    @Retention(RetentionPolicy.RUNTIME)
    public @interface FullCost {}

    /** Marks a test in which hashing must dominate the time of a login. One round over the full memory is enough for that. */
    @Target(ElementType.METHOD)
    @Retention(RetentionPolicy.RUNTIME)
    public @interface OneRoundCost {}

    private static final PasswordHash.Cost FULL = PasswordHash.cost;
    private static final PasswordHash.Cost ONE_ROUND = new PasswordHash.Cost(FULL.memoryKib(), 1);
    private static final PasswordHash.Cost CHEAP = new PasswordHash.Cost(256, 1);

    /** Lowers the cost in a JVM that runs without JUnit. */
    public static void enable() {
        PasswordHash.cost = CHEAP;
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        enable();
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        Method test = context.getRequiredTestMethod();
        PasswordHash.Cost reduced = test.isAnnotationPresent(OneRoundCost.class) ? ONE_ROUND : CHEAP;
        PasswordHash.cost = test.isAnnotationPresent(FullCost.class) ? FULL : reduced;
    }
}
