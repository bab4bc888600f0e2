package io.synap.server.data.script;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Loads the native library of Lua from the class path, and links its functions. Signatures are method descriptors. Thread-safe. */
final class NativeLuaLoader {
    private static final Linker LINKER = Linker.nativeLinker();
    private static @Nullable SymbolLookup library;

    private NativeLuaLoader() {}

    /** @throws SynapException NOT_SUPPORTED if the library cannot be loaded; a later call tries again */
    static synchronized SymbolLookup library() {
        if (library == null) {
            try {
                library = load();
            } catch (IOException | IllegalArgumentException e) {
                throw new SynapException(
                        ErrorCode.NOT_SUPPORTED,
                        "Lua cannot be loaded; java.io.tmpdir must be writable and not mounted noexec: "
                                + e.getMessage());
            }
        }
        return library;
    }

    private static SymbolLookup load() throws IOException {
        String name = "liblua51" + (System.getProperty("os.arch").equals("aarch64") ? "arm64" : "64")
                + (System.getProperty("os.name").startsWith("Mac") ? ".dylib" : ".so");
        Path folder = Files.createTempDirectory("synap-lua");
        Path file = folder.resolve(name);
        try (InputStream in = resource("/" + name)) {
            Files.copy(in, file);
            return SymbolLookup.libraryLookup(file, Arena.global());
        } finally {
            Files.deleteIfExists(file);
            Files.delete(folder);
        }
    }

    static InputStream resource(String name) throws IOException {
        InputStream in = NativeLuaLoader.class.getResourceAsStream(name);
        if (in == null) {
            throw new IOException(name + " is not on the class path");
        }
        return in;
    }

    static long address(String name) {
        return library().findOrThrow(name).address();
    }

    static MethodHandle function(String name, String signature) {
        return LINKER.downcallHandle(library().findOrThrow(name), descriptor(type(signature)));
    }

    /**
     * Links a short function as a critical downcall. It must not allocate, because the allocator can call back into
     * Java.
     */
    static MethodHandle leaf(String name, String signature) {
        return LINKER.downcallHandle(
                library().findOrThrow(name), descriptor(type(signature)), Linker.Option.critical(false));
    }

    /** Links a call through a function pointer, which is passed as the first argument. */
    static MethodHandle pointer(String signature) {
        try {
            return MethodHandles.filterArguments(
                    LINKER.downcallHandle(descriptor(type(signature).dropParameterTypes(0, 1))),
                    0,
                    MethodHandles.lookup()
                            .findStatic(
                                    MemorySegment.class,
                                    "ofAddress",
                                    MethodType.methodType(MemorySegment.class, long.class)));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * Creates an upcall stub for a static method, and returns its address. An exception from that method ends the
     * process.
     */
    static long callback(MethodHandles.Lookup owner, String name, String signature) {
        try {
            MethodHandle method = owner.findStatic(owner.lookupClass(), name, type(signature));
            return LINKER.upcallStub(method, descriptor(method.type()), Arena.global())
                    .address();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** A C string that is never freed. */
    static long constant(String text) {
        return Arena.global().allocateFrom(text).address();
    }

    private static MethodType type(String signature) {
        return MethodType.fromMethodDescriptorString(signature, null);
    }

    private static FunctionDescriptor descriptor(MethodType type) {
        MemoryLayout[] parameters =
                type.parameterList().stream().map(NativeLuaLoader::layout).toArray(MemoryLayout[]::new);
        return type.returnType() == void.class
                ? FunctionDescriptor.ofVoid(parameters)
                : FunctionDescriptor.of(layout(type.returnType()), parameters);
    }

    private static MemoryLayout layout(Class<?> type) {
        return type == int.class
                ? ValueLayout.JAVA_INT
                : type == long.class ? ValueLayout.JAVA_LONG : ValueLayout.JAVA_DOUBLE;
    }
}
