package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.aggregator.ArgumentsAccessor;
import org.junit.jupiter.params.provider.CsvSource;

class MisspellingsTest {
  @ParameterizedTest
  @CsvSource({
    "address,adress",
    "address,adres",
    "address,addresss",
    "address,adderss",
    "address,addreaa,false",
    "pageCount,PAGE_COUNT",
    "sku,suk",
    "city,cty",
    "customerId,costumerId,false",
    "amount,amaunt",
    "item,items",
    "createdAt,createdBy,false",
    "date,data,false",
    "line1,line2,false",
    "address,address2,false",
    "id,ids,false",
    "type,time,false"
  })
  void namesResembleEachOtherOnlyIfASlipExplainsTheDifference(ArgumentsAccessor row) {
    String one = String.valueOf(row.get(0));
    String other = String.valueOf(row.get(1));
    assertThat(Misspellings.resembles(one, other)).isEqualTo(row.size() == 2);
    assertThat(Misspellings.resembles(other, one)).isEqualTo(row.size() == 2);
  }

  @Test
  void everySingleSlipInALongNameIsRecognized() {
    String name = "shippingaddress";
    for (int i = 0; i < name.length() - 1; i++) {
      String before = name.substring(0, i);
      assertThat(
              List.of(
                  before + name.substring(i + 1),
                  before + "x" + name.substring(i),
                  before + "x" + name.substring(i + 1),
                  before + name.charAt(i + 1) + name.charAt(i) + name.substring(i + 2)))
          .allMatch(slip -> Misspellings.resembles(slip, name));
    }
  }
}
