package io.raftoral.workflow.internal.payload;

import java.math.BigDecimal;
import java.math.BigInteger;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.io.NumberInput;
import tools.jackson.core.util.JsonParserDelegate;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;

/**
 * A parser that preserves numeric precision. For an integer it accepts {@code 5.0} and rejects
 * {@code 19.99}, which Jackson would truncate. It also recognizes {@linkplain Decimal decimals} in
 * untyped values.
 */
final class ExactNumbers extends JsonParserDelegate {
  /** Limits integers with an exponent, where a few characters could expand to gigabytes. */
  private static final int MAX_BITS = 1 << 16;

  /** The attribute of a reader that keeps the digits of every untyped number. */
  static final String KEEPS_DIGITS = "raftoral.digits";

  private final boolean keepsDigits;

  ExactNumbers(JsonParser parser, boolean keepsDigits) {
    super(parser);
    this.keepsDigits = keepsDigits;
  }

  /** Wraps a parser, with the rules of the reader that uses it. */
  ExactNumbers(JsonParser parser, DeserializationContext context) {
    this(parser, context.getAttribute(KEEPS_DIGITS) instanceof Boolean isSet && isSet);
  }

  /** Whether this parser is needed: the JSON has a digit followed by a dot or an exponent. */
  static boolean mayMatter(byte[] json) {
    boolean digit = false;
    for (byte each : json) {
      if (digit && (each == '.' || each == 'e' || each == 'E')) {
        return true;
      }
      digit = each >= '0' && each <= '9';
    }
    return false;
  }

  private boolean isFraction() {
    return delegate.currentToken() == JsonToken.VALUE_NUMBER_FLOAT;
  }

  private BigInteger exactInteger(int bits) {
    BigDecimal value = delegate.getDecimalValue();
    boolean isSmall = value.precision() - (long) value.scale() <= bits;
    try {
      BigInteger integer = isSmall ? value.toBigIntegerExact() : BigInteger.ONE.shiftLeft(bits);
      if (integer.bitLength() < bits) {
        return integer;
      }
    } catch (ArithmeticException fraction) {
      // Reported below.
    }
    throw new StreamReadException(
        this,
        delegate.getString() + " is not an integer" + (isSmall ? "" : " of " + bits + " bits"));
  }

  @Override
  public int getIntValue() {
    return isFraction() ? exactInteger(Integer.SIZE).intValue() : super.getIntValue();
  }

  @Override
  public int getValueAsInt() {
    return isFraction() ? exactInteger(Integer.SIZE).intValue() : super.getValueAsInt();
  }

  @Override
  public int getValueAsInt(int otherwise) {
    return isFraction() ? exactInteger(Integer.SIZE).intValue() : super.getValueAsInt(otherwise);
  }

  @Override
  public long getLongValue() {
    return isFraction() ? exactInteger(Long.SIZE).longValue() : super.getLongValue();
  }

  @Override
  public long getValueAsLong() {
    return isFraction() ? exactInteger(Long.SIZE).longValue() : super.getValueAsLong();
  }

  @Override
  public long getValueAsLong(long otherwise) {
    return isFraction() ? exactInteger(Long.SIZE).longValue() : super.getValueAsLong(otherwise);
  }

  @Override
  public short getShortValue() {
    return isFraction() ? exactInteger(Short.SIZE).shortValue() : super.getShortValue();
  }

  @Override
  public byte getByteValue() {
    return isFraction() ? exactInteger(Byte.SIZE).byteValue() : super.getByteValue();
  }

  @Override
  public BigInteger getBigIntegerValue() {
    return isFraction() ? exactInteger(MAX_BITS) : super.getBigIntegerValue();
  }

  @Override
  public NumberTypeFP getNumberTypeFP() {
    return isDecimal() ? NumberTypeFP.BIG_DECIMAL : super.getNumberTypeFP();
  }

  @Override
  public Number getNumberValue() {
    return isDecimal() ? delegate.getDecimalValue() : super.getNumberValue();
  }

  /** Jackson buffers some properties with this, such as those before a type name. */
  @Override
  public Object getNumberValueDeferred() {
    return keepsDigits && isDecimal() ? delegate.getDecimalValue() : super.getNumberValueDeferred();
  }

  /** Whether the current token is a number that an untyped position reads as a decimal. */
  private boolean isDecimal() {
    if (!isFraction()) {
      return false;
    }
    String number = delegate.getString();
    return Decimal.hasMarker(number) || keepsDigits && !isDouble(number);
  }

  /** Whether a double has all digits of a number, including its trailing zeros. */
  private boolean isDouble(String number) {
    double rounded = Double.parseDouble(number);
    try {
      BigDecimal exact = NumberInput.parseBigDecimal(number, true);
      if (!Double.isFinite(rounded)) {
        return false;
      }
      BigDecimal shortest = BigDecimal.valueOf(rounded);
      // Other languages write 10000000.0 where Java writes 1.0E7.
      return exact.scale() <= Math.max(1, shortest.scale()) && exact.compareTo(shortest) == 0;
    } catch (NumberFormatException outOfRange) {
      throw new StreamReadException(this, "a number has an exponent that is out of range");
    }
  }

  /** Whether this declared type can hold any kind of number. */
  static boolean isUntyped(JavaType type) {
    return type.getRawClass() != BigDecimal.class
        && type.getRawClass().isAssignableFrom(BigDecimal.class);
  }

  /**
   * A decimal in an untyped position, such as a map of objects. It is marked with a zero exponent,
   * as in {@code 19.90e0}. Other parsers read the same number, and this one restores a {@link
   * BigDecimal} instead of a double.
   */
  record Decimal(BigDecimal value) {
    /** The largest scale that is written in plain notation. */
    private static final int PLAIN_PLACES = 40;

    /** The number as JSON. */
    String json() {
      int scale = value.scale();
      if (scale >= 0 && scale <= PLAIN_PLACES) {
        return value.toPlainString() + "e0";
      }
      BigInteger digits = value.unscaledValue();
      return scale > 0 ? digits + "e-00" + scale : digits + "e00" + -(long) scale;
    }

    /**
     * Whether a number has this marker. Ordinary exponents are not zero, and do not start with two
     * zeros.
     */
    static boolean hasMarker(String number) {
      int exponent = number.lastIndexOf('e');
      return exponent > 0
          && (number.endsWith("e0")
              || number.startsWith("00", exponent + 1)
              || number.startsWith("-00", exponent + 1));
    }
  }

  /** Writes decimals in untyped maps, lists and arrays. */
  static final class Writer extends ValueSerializer<Decimal> {
    @Override
    public void serialize(Decimal decimal, JsonGenerator generator, SerializationContext context) {
      generator.writeNumber(decimal.json());
    }
  }

  /** Writes decimal properties, and marks those whose declared type is untyped. */
  static final class OfProperty extends Elements.Prepared {
    OfProperty(ValueSerializer<Object> usual) {
      super(usual, (value, context) -> value);
    }

    @Override
    public ValueSerializer<?> createContextual(
        SerializationContext context, BeanProperty property) {
      return property != null && isUntyped(property.getType())
          ? new Elements.Prepared(new Writer(), (value, any) -> new Decimal((BigDecimal) value))
          : usual.createContextual(context, property);
    }
  }
}
