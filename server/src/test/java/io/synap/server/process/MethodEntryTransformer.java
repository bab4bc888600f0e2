package io.synap.server.process;

import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.MethodModel;
import java.lang.instrument.ClassFileTransformer;
import java.security.ProtectionDomain;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Adds the code of a Java agent to the entries of methods. Immutable. */
public record MethodEntryTransformer(List<Hook> hooks) implements ClassFileTransformer {
    /** Code that runs at the entry of a method, which is named as in a {@code PausePoint}. */
    public record Hook(String owner, String method, Consumer<CodeBuilder> code) implements CodeTransform {
        boolean matches(MethodModel candidate) {
            String signature = candidate.methodName().stringValue()
                    + candidate.methodType().stringValue();
            return signature.startsWith(method.contains("(") ? method : method + "(");
        }

        @Override
        public void atStart(CodeBuilder builder) {
            code.accept(builder);
        }

        @Override
        public void accept(CodeBuilder builder, CodeElement element) {
            builder.with(element);
        }
    }

    @Override
    public byte @Nullable [] transform(
            ClassLoader loader, String name, Class<?> before, ProtectionDomain domain, byte[] original) {
        byte[] code = original;
        for (Hook hook : hooks) {
            if (hook.owner().equals(name)) {
                ClassFile format = ClassFile.of(ClassFile.DebugElementsOption.DROP_DEBUG);
                code = format.transformClass(
                        format.parse(code), ClassTransform.transformingMethodBodies(hook::matches, hook));
            }
        }
        return Arrays.equals(code, original) ? null : code;
    }
}
