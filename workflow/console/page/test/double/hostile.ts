/** Untrusted workflow input that the page must render as plain text. */
export const HOSTILE = {
  script: '<script>document.title = "taken"</script><img src=x onerror="document.title=\'taken\'">',
  quotes: `"'\`{{7*7}}\${7*7}</textarea></style>&amp;&lt;`,
  rightToLeft: 'invoice-\u202Efdp.exe',
  arabic: 'طلب رقم ١٢٣ – عاجل',
  emoji: '👩‍🚀🏴󠁧󠁢󠁥󠁮󠁧󠁿 order/42?x=1#y%2F',
  invisible: 'ad\u200Bmin\u0007\u0000',
};

export const MEGABYTE = 'x'.repeat(1_000_000) + '<b>end</b>';
