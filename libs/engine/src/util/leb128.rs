//! LEB128 encoding: seven bits per byte, least significant first, with the top bit set in every
//! byte except the last. For example, 300 (`0b10_0101100`) is encoded as `ac 02`.

/// Appends `value`.
pub(crate) fn write(mut value: u32, out: &mut Vec<u8>) {
    while value >= 0x80 {
        out.push(value as u8 | 0x80);
        value >>= 7;
    }
    out.push(value as u8);
}

/// Consumes a number from the front of `bytes`. Returns `None` if it is truncated or too long.
#[inline]
pub(crate) fn read(bytes: &mut &[u8]) -> Option<u32> {
    if let Some((small @ ..0x80, rest)) = bytes.split_first() {
        *bytes = rest;
        return Some(u32::from(*small));
    }
    let mut value = 0u32;
    for shift in (0..35).step_by(7) {
        let (first, rest) = bytes.split_first()?;
        *bytes = rest;
        value |= u32::from(first & 0x7f).checked_shl(shift)?;
        if first & 0x80 == 0 {
            return Some(value);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_survive() {
        for value in [0, 1, 127, 128, 300, 1 << 21, u32::MAX] {
            let mut bytes = Vec::new();
            write(value, &mut bytes);
            assert_eq!(read(&mut bytes.as_slice()), Some(value));
            assert_eq!(read(&mut &bytes[..bytes.len() - 1]), None);
        }
        assert_eq!(read(&mut [0xff; 9].as_slice()), None);
    }
}
