package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.internal.payload.Envelopes.Comparison;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Result;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

  private static Envelopes failingWith(String message) {
    return Envelopes.of(
        new ValueCodec() {
          @Override
          public Encoded encode(byte[] value) {
            throw new IllegalStateException(message);
          }

          @Override
          public byte[] decode(Encoded value) {
            throw new IllegalStateException(message);
          }
        });
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "a value cannot be encrypted: down",
        "a value cannot be decrypted: down",
        "a value cannot be read from the payload store: s3 is unavailable: down"
      })
  void aFailureIsClassifiedByItsOriginWhateverItQuotes(String phrase) {
    Envelopes failing = failingWith(phrase);
    byte[] sealed = envelopes.seal(json("1"));
    var encryption = assertThrows(PayloadException.class, () -> failing.seal(json("1")));
    var decryption = assertThrows(PayloadException.class, () -> failing.open(phrase, sealed));
    var withoutCodec =
        assertThrows(PayloadException.class, () -> Envelopes.NONE.open(phrase, sealed));
    var quotation = new PayloadException(phrase, new IllegalStateException(phrase));
    var all = List.of(encryption, decryption, withoutCodec, quotation);

    assertThat(all).filteredOn(Envelopes::isEncryptionFailure).containsExactly(encryption);
    assertThat(all).filteredOn(Envelopes::isCodecFailure).containsExactly(encryption, decryption);
    assertThat(all).noneMatch(LargeValues::isFailure);
  }

  @Test
  void theClassificationOfAFailureIsNotStored() {
    var failure = assertThrows(PayloadException.class, () -> failingWith("down").seal(json("1")));
    var unclassified =
        new PayloadException("a value cannot be encrypted: down", failure.getCause());
    unclassified.setStackTrace(failure.getStackTrace());

    assertThat(failure).hasCauseExactlyInstanceOf(IllegalStateException.class);
    assertThat(Result.Failure.of(failure)).isEqualTo(Result.Failure.of(unclassified));
    Payloads payloads = Payloads.of(Format.NEWEST).trusted().rejectingLoss();
    byte[] stored = payloads.encode("x", Exception.class, failure);
    assertThat(payloads.checked("x", Exception.class, failure, stored))
        .isEqualTo(payloads.encode("x", Exception.class, unclassified));
  }
}
