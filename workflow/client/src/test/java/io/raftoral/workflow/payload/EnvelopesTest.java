package io.raftoral.workflow.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.payload.Envelopes.Comparison;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** Tests the envelope format that wraps encrypted values. */
class EnvelopesTest {
  private static final EncryptionKeys KEYS = EncryptionKeys.NONE.withEncrypting("k1", new byte[16]);
  private final Envelopes envelopes = Envelopes.of(AesGcm.of(KEYS));
  private final Envelopes laterKey =
      Envelopes.of(AesGcm.of(KEYS.withEncrypting("k2", new byte[32])));

  private static byte[] json(String json) {
    return json.getBytes(StandardCharsets.UTF_8);
  }

  @Test
  void aValueIsEncryptedOnceAndAnyKeyHolderCanDecryptIt() {
    byte[] sealed = envelopes.seal(json("\"Ada\""));
    assertThat(Payloads.text(sealed)).startsWith("encrypted(k1:").doesNotContain("Ada");
    assertThat(laterKey.seal(sealed)).isSameAs(sealed);
    assertThat(laterKey.open("x", sealed)).isEqualTo(json("\"Ada\""));
    assertThat(envelopes.open("x", json("{}"))).isEqualTo(json("{}"));
    assertThat(Envelopes.NONE.seal(json("{}"))).isEqualTo(json("{}"));
  }

  @Test
  void aMissingCodecOrKeyIsReportedWithTheKeyId() {
    byte[] sealed = laterKey.seal(json("1"));
    assertThatThrownBy(() -> Envelopes.NONE.open("the input", sealed))
        .hasMessageContaining("the input is encrypted (key k2, 46 bytes)");
    assertThatThrownBy(() -> envelopes.open("the input", sealed))
        .hasMessageContaining("encryption key k2 is missing");
    assertThatThrownBy(() -> Payloads.ofRequests().decode("the result", Integer.class, sealed))
        .isInstanceOf(PayloadException.class)
        .hasMessageContaining("value codec");
    assertThatThrownBy(() -> envelopes.open("the input", json("encrypted(oops")))
        .hasMessageContaining("neither JSON nor");
  }

  @Test
  void inputsAreComparedWithoutAKey() {
    byte[] one = envelopes.sealInput(json("1"));
    assertThat(Envelopes.compare(one, envelopes.sealInput(json("1")))).isEqualTo(Comparison.SAME);
    assertThat(Envelopes.compare(one, envelopes.sealInput(json("2"))))
        .isEqualTo(Comparison.DIFFERENT);
    assertThat(Envelopes.compare(one, laterKey.sealInput(json("1")))).isEqualTo(Comparison.UNKNOWN);
    assertThat(Envelopes.compare(one, json("1"))).isEqualTo(Comparison.UNKNOWN);
    assertThat(Envelopes.compare(json("1"), json("1"))).isEqualTo(Comparison.SAME);
    assertThat(Envelopes.compare(json("1"), json("2"))).isEqualTo(Comparison.DIFFERENT);
  }

  @Test
  void valuesAreDisplayedDecryptedOrMarkedAsEncrypted() {
    String value = Payloads.text(envelopes.seal(json("{\"name\":\"Ada\"}")));
    assertThat(envelopes.show(value)).isEqualTo("{\"name\":\"Ada\"}");
    assertThat(Envelopes.NONE.show(value)).isEqualTo("\"encrypted (key k1, 59 bytes)\"");
    String trace =
        "shop.Declined: "
            + envelopes.seal("card $1 of Ada")
            + "\n\tat shop.Bank.charge(Bank.java:7)";
    assertThat(envelopes.showText(trace))
        .isEqualTo("shop.Declined: card $1 of Ada\n\tat shop.Bank.charge(Bank.java:7)");
    assertThat(Envelopes.NONE.showText(trace))
        .startsWith("shop.Declined: encrypted (key k1, 59 bytes)\n\tat");
    assertThat(envelopes.showText(trace.substring(0, 40) + "…"))
        .isEqualTo("shop.Declined: encrypted (key k1, too long to be shown)…");
  }

  @Test
  void aValueThatOnlyResemblesAnEnvelopeIsUnchanged() {
    assertThat(envelopes.showText("an encrypted(ish) text")).isEqualTo("an encrypted(ish) text");
    assertThat(envelopes.open("x", envelopes.seal("encrypted(k7:AAAA)")))
        .isEqualTo("encrypted(k7:AAAA)");
  }
}
