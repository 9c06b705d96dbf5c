package io.raftoral.workflow.base;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TextInputTest {
  private static final String TEXT = "{\r\n \"item\": \"café 👍\"}\r\n";

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void everySupportedEncodingDecodesToTheSameText(String name) throws Exception {
    Charset charset = Charset.forName(name);
    assertThat(TextInput.decode(TEXT.getBytes(charset))).isEqualTo(TEXT);
    assertThat(TextInput.decode(("\ufeff" + TEXT).getBytes(charset))).isEqualTo(TEXT);
  }

  @Test
  void aLegacyCodePageIsRejectedWithThePosition() {
    assertThatThrownBy(() -> TextInput.decode("[\n\"café\"]".getBytes(StandardCharsets.ISO_8859_1)))
        .isInstanceOf(TextInput.NotTextException.class)
        .hasMessage("line 2, character 5 is not valid UTF-8 (byte 0xE9): save it as UTF-8");
  }

  @Test
  void textThatEndsInHalfACharacterIsRefused() {
    byte[] whole = "é".getBytes(StandardCharsets.UTF_8);
    assertThatThrownBy(() -> TextInput.decode(new byte[] {whole[0]}))
        .hasMessageContaining("line 1, character 1");
    assertThatThrownBy(() -> TextInput.decode(new byte[] {'[', 0, ']'}))
        .hasMessageContaining("line 1, character 2");
  }

  @Test
  void emptyInputDecodesToAnEmptyString() throws Exception {
    assertThat(TextInput.decode(new byte[0])).isEmpty();
  }
}
