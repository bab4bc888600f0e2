package io.synap.server;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Clears the fixtures in the mutable static fields of a test class after its tests. A closed server takes megabytes of heap, and the
 * class would keep it until the JVM ends. JUnit applies this extension to all classes.
 */
public final class StaticFieldCleaner implements AfterAllCallback {
    @Override
    public void afterAll(ExtensionContext context) throws IllegalAccessException {
        for (Field field : context.getRequiredTestClass().getDeclaredFields()) {
            if (Modifier.isStatic(field.getModifiers())
                    && !Modifier.isFinal(field.getModifiers())
                    && field.getType().getPackageName().startsWith("io.synap.")) {
                field.setAccessible(true);
                field.set(null, null);
            }
        }
    }
}
