//! Decodes the Huffman code of HPACK (RFC 7541, section 5.2 and appendix B).
//!
//! The code is canonical: codes of equal length are consecutive in symbol order, and longer codes
//! follow. So all tables derive from the code lengths. The decoder finds a code's length by
//! comparing the next bits with the upper bound of each length.

/// The code length of each symbol, in bits. The last symbol is EOS, which is invalid inside a
/// string.
const LENGTHS: [u8; SYMBOLS] = [
    13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28,
    28, 28, 28, 28, 28, 28, 28, 28, 6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5,
    5, 6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10, 13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7,
    7, 7, 7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6, 15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6,
    6, 5, 6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28, 20, 22, 20, 20, 22, 22, 22, 23, 22,
    23, 23, 23, 23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24, 22,
    21, 20, 22, 22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20,
    22, 22, 22, 23, 22, 22, 23, 26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19,
    21, 26, 27, 27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27, 20, 24, 20, 21, 22, 21, 21, 23, 22,
    22, 25, 25, 24, 24, 26, 23, 26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26, 30,
];
const SYMBOLS: usize = 257;
const EOS: u16 = 256;
const MAX_CODE_BITS: usize = 30;

/// Symbols in the order of their codes.
const SORTED: [u16; SYMBOLS] = sorted();
/// For each length, the exclusive upper bound of its codes, left-aligned in 32 bits; 0 if unused.
const UPPER_BOUNDS: [u32; MAX_CODE_BITS + 1] = ranges().0;
/// For each length, the offset from a code to its index in [`SORTED`].
const BASE: [usize; MAX_CODE_BITS + 1] = ranges().1;

const fn sorted() -> [u16; SYMBOLS] {
    let (mut sorted, mut at, mut length) = ([0; SYMBOLS], 0, 1);
    while length <= MAX_CODE_BITS {
        let mut symbol = 0;
        while symbol <= EOS {
            if LENGTHS[symbol as usize] as usize == length {
                sorted[at] = symbol;
                at += 1;
            }
            symbol += 1;
        }
        length += 1;
    }
    sorted
}

// `try_from` is not const. Codes have at most 30 bits, and the bound is checked before its cast.
#[allow(clippy::cast_possible_truncation)]
const fn ranges() -> ([u32; MAX_CODE_BITS + 1], [usize; MAX_CODE_BITS + 1]) {
    let (mut below, mut base) = ([0; MAX_CODE_BITS + 1], [0; MAX_CODE_BITS + 1]);
    let (mut code, mut at, mut length) = (0_u64, 0_usize, 1);
    while length <= MAX_CODE_BITS {
        code <<= 1;
        base[length] = at.wrapping_sub(code as usize);
        let first = code;
        let mut symbol = 0;
        while symbol < SYMBOLS {
            if LENGTHS[symbol] as usize == length {
                code += 1;
                at += 1;
            }
            symbol += 1;
        }
        if code > first {
            // The last bound is 2^32. Clamping is safe, because it only affects the 30-bit EOS
            // code.
            let end = code << (32 - length);
            below[length] = if end > u32::MAX as u64 { u32::MAX } else { end as u32 };
        }
        length += 1;
    }
    (below, base)
}

/// Decodes `coded` into `text`, and returns the filled part. Returns `None` if the code is invalid
/// or `text` is too short.
pub fn decode<'t>(coded: &[u8], text: &'t mut [u8]) -> Option<&'t [u8]> {
    let mut bits = 0_u64;
    // The number of unread low bits in `bits`.
    let mut available = 0_u32;
    let mut input = coded.iter();
    let mut length = 0;
    loop {
        while available <= 32 {
            let Some(&byte) = input.next() else { break };
            bits = bits << 8 | u64::from(byte);
            available += 8;
        }
        if available == 0 {
            break;
        }
        // The next 32 bits, padded with ones.
        let window = if available >= 32 {
            bits >> (available - 32)
        } else {
            bits << (32 - available) | u64::from(u32::MAX >> available)
        };
        let window = u32::try_from(window & u64::from(u32::MAX)).ok()?;
        let code_bits = (5..=MAX_CODE_BITS)
            .find(|&code_bits| window < UPPER_BOUNDS[code_bits])
            .unwrap_or(MAX_CODE_BITS);
        if code_bits > available as usize {
            // Padding: fewer than eight ones.
            return (available < 8 && window == u32::MAX).then(|| &text[..length]);
        }
        let code = (window >> (32 - code_bits)) as usize;
        let symbol = *SORTED.get(BASE[code_bits].wrapping_add(code))?;
        *text.get_mut(length)? = u8::try_from(symbol).ok()?;
        length += 1;
        available -= u32::try_from(code_bits).ok()?;
    }
    Some(&text[..length])
}

#[cfg(test)]
mod tests;
