package io.synap.embeddings;

import ai.onnxruntime.OrtEnvironment;
import ai.onnxruntime.OrtException;
import ai.onnxruntime.OrtLoggingLevel;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/**
 * Loads ONNX Runtime and adapts it to the server's shutdown sequence. Uses reflection on library internals, so it
 * depends on the library version. Stateless.
 */
final class OnnxRuntimeLoader {
    private OnnxRuntimeLoader() {}

    static OrtEnvironment load() throws IOException, OrtException, ReflectiveOperationException {
        OrtEnvironment environment = OrtEnvironment.getEnvironment();
        environment.setTelemetry(false);

        // The library's shutdown hook releases the environment while requests are still served. A second reference
        // keeps it alive.
        Method createHandle =
                OrtEnvironment.class.getDeclaredMethod("createHandle", long.class, int.class, String.class);
        createHandle.setAccessible(true);
        createHandle.invoke(
                null, readRuntimeField("ortApiHandle"), OrtLoggingLevel.ORT_LOGGING_LEVEL_WARNING.getValue(), "synap");

        // Delete the 16 MB of extracted files here, because the server halts without running delete-on-exit hooks.
        if (Files.exists(unpackedFolder())) {
            try (Stream<Path> files = Files.walk(unpackedFolder())) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
        return environment;
    }

    static Path unpackedFolder() throws ReflectiveOperationException {
        return (Path) readRuntimeField("tempDirectory");
    }

    private static Object readRuntimeField(String name) throws ReflectiveOperationException {
        Field field = Class.forName("ai.onnxruntime.OnnxRuntime").getDeclaredField(name);
        field.setAccessible(true);
        return field.get(null);
    }
}
