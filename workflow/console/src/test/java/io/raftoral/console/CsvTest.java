package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("quick")
class CsvTest {
  @ParameterizedTest
  @CsvSource({
    "status customer, values.status customer",
    "Status error, values.Status values.error",
    "status values.status, values.values.status values.status",
    "amount Amount, amount values.Amount"
  })
  void everyColumnHasItsOwnHeading(String searchable, String headings) {
    String head =
        new String(new Csv(List.of(searchable.split(" "))).head(), StandardCharsets.UTF_8);
    assertThat(head.replace("\"", ""))
        .isEqualTo(
            "\uFEFFworkflow,run,type,version,status,started,ended,parent,error,"
                + headings.replace(' ', ',')
                + "\r\n");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "=1+1",
        "+49 30 1",
        "-1",
        "@SUM(A1)",
        "\t=1",
        "\r=1",
        " =1",
        "=HYPERLINK(\"http://x\")\nmore",
        "0815",
        "12345678901234567890",
        "1E5",
        "1.10",
        "1,000",
        "1.5E3",
        "1e-3",
        " 0815",
        "4711 ",
        "1 000,50 €",
        "(5)",
        "50%",
        "1/2",
        "123456789012",
        "2027-03-01",
        "2027-03-01T08:30:00",
        "8:30 PM",
        "MAR1",
        "Monday, March 1, 2027",
        "true",
        "'quoted"
      })
  void valuesThatASpreadsheetWouldInterpretAreEscaped(String value) {
    assertThat(Csv.text(value)).isEqualTo("'" + value);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"order-4711", "4711", "0", "", "Größe \"XL\", rot", "a = 1", "March", "a\nb"})
  void otherValuesStayAsTheyAre(String value) {
    assertThat(Csv.text(value)).isEqualTo(value);
  }
}
