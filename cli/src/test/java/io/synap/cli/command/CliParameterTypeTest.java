package io.synap.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import picocli.CommandLine.TypeConversionException;

class CliParameterTypeTest {
    @Test
    void byteSizeArgumentWithAnUnknownUnitIsRejected() {
        assertThat(CliParameterType.parseSize("10 MB")).isEqualTo(10 * 1024 * 1024);
        assertThatThrownBy(() -> CliParameterType.parseSize("10 elephants"))
                .isInstanceOf(TypeConversionException.class)
                .hasMessageContaining("'10 elephants' is not a size");
    }
}
